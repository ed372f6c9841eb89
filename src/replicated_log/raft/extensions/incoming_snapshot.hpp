#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "replicated_log/raft/common/outbox.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// The snapshot that this server is receiving, if there is one.
//
// The host writes the chunks to a staging file, in order. When the file is complete, the host verifies and installs it.
// Until then the snapshot can be discarded at any time. Once the installation has begun, it cannot be taken back, and
// the server neither changes its log nor campaigns. SnapshotReceiver decides whether a snapshot is wanted.
class IncomingSnapshot {
 public:
  IncomingSnapshot(State& state, Outbox& outbox) : state_(state), outbox_(outbox) {}

  [[nodiscard]] const std::optional<SnapshotId>& id() const { return id_; }
  [[nodiscard]] std::uint64_t stored_bytes() const { return stored_; }
  [[nodiscard]] bool is_complete() const { return id_ && stored_ == total_; }
  [[nodiscard]] bool is_installing() const { return is_installing_; }
  // Returns whether a chunk of the snapshot `other` has to be ignored, because this one takes precedence.
  [[nodiscard]] bool supersedes(const SnapshotId& other) const;

  // Asks the host to store the chunk if it has the expected offset, and otherwise sends that offset to the leader. If
  // the chunk belongs to a different snapshot, the partly received snapshot is discarded first.
  void add(SnapshotChunk& chunk);
  // The host has stored the snapshot up to `offset`. Returns false if that write belongs to an earlier transfer.
  bool on_stored(const SnapshotId& id, std::uint64_t offset);
  // The host could not store or verify the snapshot.
  void on_failed(const SnapshotId& id);

  // Asks the host to install the complete snapshot.
  void begin_install();
  void end_install();
  // Forgets the snapshot, unless it is being installed.
  void discard();

  [[nodiscard]] bool has_requests() const { return !writes_.empty() || install_.has_value(); }
  void take_requests(Output& into);

 private:
  void reply(bool is_refused);
  void clear();

  PartRef<State> state_;
  PartRef<Outbox> outbox_;
  std::optional<SnapshotId> id_;
  std::uint64_t total_ = 0;
  std::uint64_t stored_ = 0;
  MonoTime heard_{};                    // When its newest chunk arrived.
  std::vector<std::uint64_t> writing_;  // The end offsets of the chunks that the host is writing.
  bool is_installing_ = false;
  std::vector<SnapshotWrite> writes_;  // This and `install_` are the requests to the host for the next output.
  std::optional<SnapshotId> install_;
};

}  // namespace quorate::raft
