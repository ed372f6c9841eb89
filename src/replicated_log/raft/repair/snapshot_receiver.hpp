#pragma once

#include <cstdint>

#include "replicated_log/raft/basic/append_receiver.hpp"
#include "replicated_log/raft/basic/apply_queue.hpp"
#include "replicated_log/raft/basic/follower_log.hpp"
#include "replicated_log/raft/basic/role_changes.hpp"
#include "replicated_log/raft/common/disk_queue.hpp"
#include "replicated_log/raft/common/outbox.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/doubt.hpp"
#include "replicated_log/raft/extensions/incoming_snapshot.hpp"
#include "replicated_log/raft/extensions/log_repair.hpp"
#include "replicated_log/raft/repair/repairer.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::raft {

// The receiver of the InstallSnapshot RPC (Figure 13 of the Raft paper).
//
// A snapshot stands for all entries up to its last one. If this log already has that entry, the snapshot adds nothing,
// and the log is kept, because later entries may have been acknowledged. Otherwise the snapshot replaces the whole log
// and the state machine. IncomingSnapshot collects the chunks.
class SnapshotReceiver {
 public:
  SnapshotReceiver(State& state, DiskQueue& disk, Outbox& outbox, RoleChanges& roles, FollowerLog& follower_log,
                   AppendReceiver& appends, ApplyQueue& apply_queue, IncomingSnapshot& incoming, Doubt& doubt,
                   LogRepair& repair, Repairer& repairer)
      : state_(state),
        disk_(disk),
        outbox_(outbox),
        roles_(roles),
        follower_log_(follower_log),
        appends_(appends),
        apply_queue_(apply_queue),
        incoming_(incoming),
        doubt_(doubt),
        repair_(repair),
        repairer_(repairer) {}

  // Takes a chunk from the leader.
  Result<void> on_chunk(NodeId from, SnapshotChunk& chunk);
  // Takes a chunk from the peer that a repair is fetching from.
  Result<void> on_repair_chunk(NodeId from, SnapshotChunk& chunk);
  // See Core::snapshot_stored() and Core::snapshot_installed().
  void on_stored(const SnapshotId& id, std::uint64_t offset);
  void on_installed(const SnapshotId& id, Configuration configuration, WallTime time);

 private:
  Result<void> take_chunk(SnapshotChunk& chunk);
  void keep_log(LogId point);

  PartRef<State> state_;
  PartRef<DiskQueue> disk_;
  PartRef<Outbox> outbox_;
  PartRef<RoleChanges> roles_;
  PartRef<FollowerLog> follower_log_;
  PartRef<AppendReceiver> appends_;
  PartRef<ApplyQueue> apply_queue_;
  PartRef<IncomingSnapshot> incoming_;
  PartRef<Doubt> doubt_;
  PartRef<LogRepair> repair_;
  PartRef<Repairer> repairer_;
};

}  // namespace quorate::raft
