#pragma once

#include "replicated_log/raft/common/disk_queue.hpp"
#include "replicated_log/raft/common/outbox.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/read_index.hpp"
#include "replicated_log/raft/extensions/snapshot_sender.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::raft {

// The leader's side of log replication: it sends heartbeats and the AppendEntries RPC of Figure 2 (Raft paper 5.3).
//
// The leader first probes each follower to find the last entry that their logs share. From there it sends everything
// that follows, with several messages in flight. Progress holds that state for one follower. Entries come from memory
// if possible, and otherwise from the log on disk. If that does not reach back far enough, SnapshotSender takes over.
class AppendSender {
 public:
  AppendSender(State& state, DiskQueue& disk, Outbox& outbox, ReadIndex& reads, SnapshotSender& snapshots)
      : state_(state), disk_(disk), outbox_(outbox), reads_(reads), snapshots_(snapshots) {}

  // Stops sending to servers that were removed some time ago.
  void forget_departed();
  void heartbeat_if_due();
  // Sends each follower what it lacks. This runs once for each output, so that many proposals become one message.
  void replicate();

  // Takes a rejection, and moves the follower's nextIndex back.
  void on_rejected(Progress& peer, const AppendReply& reply);
  // Takes an acknowledgement. Returns whether the follower's matchIndex has advanced.
  bool on_accepted(Progress& peer, const AppendReply& reply);
  // Takes an acknowledgement of more entries than this leader has. It fails if the follower keeps sending such
  // acknowledgements for an election timeout.
  Result<void> on_follower_ahead(Progress& peer);
  Result<void> on_heartbeat_reply(NodeId from, const HeartbeatReply& reply);
  // See Core::unreachable().
  void on_unreachable(NodeId id, bool is_undelivered);

  // These take the host's answers to Output::log_reads.
  void on_log_read(NodeId id, LogId before, Entries entries);
  void on_log_unavailable(NodeId id);

 private:
  void heartbeat();
  void replicate_to(Progress& peer);
  void send_entries(Progress& peer, LogId before, Entries entries);
  void send_commit_index(Progress& peer);
  void check_for_loss(Progress& peer);
  void read_log(Progress& peer);

  PartRef<State> state_;
  PartRef<DiskQueue> disk_;
  PartRef<Outbox> outbox_;
  PartRef<ReadIndex> reads_;
  PartRef<SnapshotSender> snapshots_;
};

}  // namespace quorate::raft
