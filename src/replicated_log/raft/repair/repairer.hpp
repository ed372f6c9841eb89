#pragma once

#include <cstdint>

#include "replicated_log/raft/basic/apply_queue.hpp"
#include "replicated_log/raft/basic/follower_log.hpp"
#include "replicated_log/raft/basic/role_changes.hpp"
#include "replicated_log/raft/common/outbox.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/doubt.hpp"
#include "replicated_log/raft/extensions/incoming_snapshot.hpp"
#include "replicated_log/raft/extensions/log_repair.hpp"
#include "replicated_log/raft/extensions/stickiness.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::raft {

// Repairs a damaged log while there is no leader. This is an extension of Raft.
//
// If there is a leader, a damaged server is an ordinary follower that lags. But a damaged server neither campaigns nor
// votes freely (see Doubt), so damage on two of three servers can prevent every election, although each entry still
// exists somewhere. The damaged server therefore repeats these steps:
// 1. It takes back the intact entries that were found behind the damage on its own disk, once they connect to its log.
// 2. It asks all peers how far their logs go. This is the "survey".
// 3. It fetches entries, or a snapshot, from a peer that has more. RepairSource is that peer's side.
// LogRepair keeps the results, and decides when the log is complete.
class Repairer {
 public:
  Repairer(State& state, Outbox& outbox, RoleChanges& roles, FollowerLog& follower_log, ApplyQueue& apply_queue,
           LogRepair& repair, Doubt& doubt, IncomingSnapshot& incoming, Stickiness& stickiness)
      : state_(state),
        outbox_(outbox),
        roles_(roles),
        follower_log_(follower_log),
        apply_queue_(apply_queue),
        repair_(repair),
        doubt_(doubt),
        incoming_(incoming),
        stickiness_(stickiness) {}

  // Starts the repair of the loss that was found at startup.
  void begin(Loss loss);
  void tick();
  // Ends the repair if the log is complete and on disk.
  void end_if_complete();

  // Answers another server's survey, or notes the answer to this server's.
  void on_report(NodeId from, const LogReport& report);
  Result<void> on_entries(NodeId from, const RepairEntries& found);

  // Returns whether this server is fetching from `peer` now.
  [[nodiscard]] bool accepts_from(NodeId peer) const { return is_leaderless() && repair_->is_fetching_from(peer); }
  // A chunk of a snapshot has been stored. If it came from a fetch, this asks for the next one.
  void on_chunk_stored();

 private:
  void leave_own_term();
  [[nodiscard]] bool is_leaderless() const;
  [[nodiscard]] LogReport own_report(std::uint64_t attempt, bool is_inquiry) const;
  void take_salvage();
  Result<bool> merge(const RepairEntries& found);
  void request(LogId after);

  PartRef<State> state_;
  PartRef<Outbox> outbox_;
  PartRef<RoleChanges> roles_;
  PartRef<FollowerLog> follower_log_;
  PartRef<ApplyQueue> apply_queue_;
  PartRef<LogRepair> repair_;
  PartRef<Doubt> doubt_;
  PartRef<IncomingSnapshot> incoming_;
  PartRef<Stickiness> stickiness_;
};

}  // namespace quorate::raft
