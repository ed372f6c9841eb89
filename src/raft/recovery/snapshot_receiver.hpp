#pragma once

#include <cstdint>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "raft/basic/append_receiver.hpp"
#include "raft/basic/apply_queue.hpp"
#include "raft/basic/follower_log.hpp"
#include "raft/basic/role_changes.hpp"
#include "raft/common/disk_queue.hpp"
#include "raft/common/outbox.hpp"
#include "raft/common/part_ref.hpp"
#include "raft/common/state.hpp"
#include "raft/extensions/doubt.hpp"
#include "raft/extensions/incoming_snapshot.hpp"
#include "raft/extensions/log_repair.hpp"
#include "raft/recovery/repairer.hpp"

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
