#pragma once

#include "replicated_log/raft/basic/apply_queue.hpp"
#include "replicated_log/raft/basic/follower_log.hpp"
#include "replicated_log/raft/basic/role_changes.hpp"
#include "replicated_log/raft/common/disk_queue.hpp"
#include "replicated_log/raft/common/outbox.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/doubt.hpp"
#include "replicated_log/raft/extensions/early_commit.hpp"
#include "replicated_log/raft/extensions/incoming_snapshot.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::raft {

// The follower's side of log replication: the receiver of the AppendEntries RPC in Figure 2 (Raft paper 5.3).
//
// Each append identifies the entry that precedes its first one. The follower accepts the append only if it has that
// preceding entry. By induction, the follower's log then equals the leader's up to the last entry of the message.
//
// Two things differ from the paper. Heartbeats are separate messages, so that large appends cannot delay them. And a
// follower does not reply to each append. It acknowledges whenever more of the leader's log has reached its disk.
class AppendReceiver {
 public:
  AppendReceiver(State& state, DiskQueue& disk, Outbox& outbox, RoleChanges& roles, FollowerLog& follower_log,
                 ApplyQueue& apply_queue, Doubt& doubt, IncomingSnapshot& incoming, EarlyCommit& early_commit)
      : state_(state),
        disk_(disk),
        outbox_(outbox),
        roles_(roles),
        follower_log_(follower_log),
        apply_queue_(apply_queue),
        doubt_(doubt),
        incoming_(incoming),
        early_commit_(early_commit) {}

  Result<void> on_append(NodeId from, const AppendRequest& request);
  Result<void> on_heartbeat(NodeId from, const Heartbeat& heartbeat);
  void on_flushed(NodeId from, const VoterFlushed& flushed);
  // Sends the replies that have been waiting for the disk. Call this on a follower whenever a write is confirmed.
  void on_persisted();
  // Tells the leader how much of its log is on this server's disk.
  void acknowledge();

 private:
  Result<void> take_entries(const AppendRequest& request);
  void reject(const AppendRequest& request);
  [[nodiscard]] Index acknowledgeable() const;
  void commit_early();

  PartRef<State> state_;
  PartRef<DiskQueue> disk_;
  PartRef<Outbox> outbox_;
  PartRef<RoleChanges> roles_;
  PartRef<FollowerLog> follower_log_;
  PartRef<ApplyQueue> apply_queue_;
  PartRef<Doubt> doubt_;
  PartRef<IncomingSnapshot> incoming_;
  PartRef<EarlyCommit> early_commit_;
};

}  // namespace quorate::raft
