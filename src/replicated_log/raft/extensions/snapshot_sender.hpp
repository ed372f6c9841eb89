#pragma once

#include <cstdint>

#include "replicated_log/raft/common/disk_queue.hpp"
#include "replicated_log/raft/common/outbox.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::raft {

// Sends the leader's snapshot to followers that need entries which the log no longer has (dissertation 5.1).
//
// The host reads the snapshot in chunks. Each reply names the offset that the follower wants next, so a transfer
// continues after a lost chunk. Several chunks may be in flight. A follower's transfer is kept in its Progress.
class SnapshotSender {
 public:
  SnapshotSender(State& state, DiskQueue& disk, Outbox& outbox) : state_(state), disk_(disk), outbox_(outbox) {}

  // Stops sending entries to the peer, and queues a snapshot for it.
  void begin(Progress& peer);
  // Starts queued transfers, repeats unanswered chunks, and gives up silent followers.
  void tick();

  // The host has read a chunk for this peer, or has no snapshot to read.
  void on_chunk_read(NodeId id, SnapshotChunk chunk);
  void on_unavailable(NodeId id);
  Result<void> on_reply(NodeId from, const SnapshotReply& reply);
  // The connection to this peer has broken, or has been replaced. Both shorten the wait for a reply.
  void on_unreachable(NodeId id);
  void on_connected(NodeId id);

  // See Core::first_needed().
  [[nodiscard]] Index first_needed(Index otherwise) const;

 private:
  void start_or_repeat(Progress& peer);
  void read_next_chunk(Progress& peer);
  [[nodiscard]] std::int64_t chunk_timeout_us(std::int64_t last_took_us) const;

  PartRef<State> state_;
  PartRef<DiskQueue> disk_;
  PartRef<Outbox> outbox_;
};

}  // namespace quorate::raft
