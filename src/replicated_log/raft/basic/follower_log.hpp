#pragma once

#include <optional>
#include <vector>

#include "replicated_log/raft/common/disk_queue.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/incoming_snapshot.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::raft {

// Compares another server's entries with this log, and merges them into it: steps 3 to 5 of the AppendEntries RPC in
// Figure 2. AppendReceiver uses it for a leader's entries, and Repairer for a peer's.
class FollowerLog {
 public:
  FollowerLog(State& state, DiskQueue& disk, IncomingSnapshot& incoming)
      : state_(state), disk_(disk), incoming_(incoming) {}

  // Returns the suffix of `entries` that starts at the first entry which this log lacks or has with a different term.
  [[nodiscard]] Entries new_part_of(const Entries& entries) const;
  // Returns whether the entry's timestamp is earlier than that of the entry before it in this log.
  [[nodiscard]] bool goes_back_in_time(const Entry& entry) const;
  // Returns the first index at which the request contradicts an entry that is committed here.
  [[nodiscard]] std::optional<Index> find_lost_commit(const AppendRequest& request) const;
  // Returns the error for a contradiction that find_lost_commit() has found. The host stops the server on this error.
  [[nodiscard]] std::unexpected<Error> lost_commit_error(Index index) const;

  // Appends `entries`, after deleting any entries of this log at or after their first index. Fails and changes nothing
  // if `entries` contains an invalid configuration.
  Result<void> merge(const Entries& entries);
  // Raises the commit index. A lower index is ignored.
  void commit_up_to(Index index);

 private:
  [[nodiscard]] Result<std::vector<StoredConfiguration>> configurations_in(const Entries& entries) const;
  void truncate(Index first);

  PartRef<State> state_;
  PartRef<DiskQueue> disk_;
  PartRef<IncomingSnapshot> incoming_;
};

// Returns whether the entries follow `previous` without a gap, neither terms nor times fall, and no term is newer than
// the sender's.
[[nodiscard]] bool is_well_formed(const AppendRequest& request);

}  // namespace quorate::raft
