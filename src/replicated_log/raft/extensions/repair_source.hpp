#pragma once

#include <vector>

#include "replicated_log/raft/common/disk_queue.hpp"
#include "replicated_log/raft/common/outbox.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// Gives entries and snapshots to a damaged peer while there is no leader. Repairer is the other side.
//
// Its only state is the list of peers for which it has requested a disk read. Core uses the list to pass each result
// either here or to the leader's replication code.
class RepairSource {
 public:
  RepairSource(State& state, DiskQueue& disk, Outbox& outbox) : state_(state), disk_(disk), outbox_(outbox) {}

  void on_request(NodeId from, const RepairRequest& request);

  [[nodiscard]] bool is_reading_for(NodeId peer) const;
  // These take the results of the disk reads. Call them only if is_reading_for(peer) is true.
  void on_log_read(NodeId peer, LogId before, const Entries& entries);
  void on_log_unavailable(NodeId peer);
  void on_chunk_read(NodeId peer, SnapshotChunk chunk);
  void end_read(NodeId peer);
  // Call this when the server becomes the leader, which repairs its peers by ordinary replication.
  void abandon() { reading_for_.clear(); }

 private:
  void send_entries(NodeId to, LogId before, Entries entries);

  PartRef<State> state_;
  PartRef<DiskQueue> disk_;
  PartRef<Outbox> outbox_;
  std::vector<NodeId> reading_for_;
};

}  // namespace quorate::raft
