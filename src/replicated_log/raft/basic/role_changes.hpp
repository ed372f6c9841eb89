#pragma once

#include <utility>

#include "replicated_log/raft/basic/election_timer.hpp"
#include "replicated_log/raft/common/disk_queue.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/doubt.hpp"
#include "replicated_log/raft/extensions/incoming_snapshot.hpp"
#include "replicated_log/raft/extensions/leader_health.hpp"
#include "replicated_log/raft/extensions/leadership_transfer.hpp"
#include "replicated_log/raft/extensions/log_repair.hpp"
#include "replicated_log/raft/extensions/member_changes.hpp"
#include "replicated_log/raft/extensions/proposal_limit.hpp"
#include "replicated_log/raft/extensions/read_index.hpp"
#include "replicated_log/raft/extensions/repair_source.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::raft {

// The extensions whose state depends on the role. RoleChanges tells each of them when the role changes.
struct RoleExtensions {
  PartRef<ReadIndex> reads;
  PartRef<LeadershipTransfer> transfer;
  PartRef<MemberChanges> members;
  PartRef<ProposalLimit> proposals;
  PartRef<LeaderHealth> health;
  PartRef<IncomingSnapshot> incoming;
  PartRef<Doubt> doubt;
  PartRef<LogRepair> repair;
  PartRef<RepairSource> repair_source;
};

// The transitions between follower, candidate and leader (Figure 4 of the Raft paper). No other class changes the role
// or the term.
class RoleChanges {
 public:
  RoleChanges(State& state, DiskQueue& disk, ElectionTimer& timer, RoleExtensions& extensions)
      : state_(state), disk_(disk), timer_(timer), extensions_(extensions) {}

  // Sets the command of the no-op entry with which this server begins each term that it leads.
  void set_noop_payload(Blob payload) { noop_payload_ = std::move(payload); }

  // Becomes a follower in `term`, which may be the current one. `leader` is 0 if it is unknown.
  void become_follower(Term term, NodeId leader);
  // Becomes a follower in the current term, without a leader.
  void step_down() { become_follower(state_->term(), NodeId{}); }
  // Starts a campaign with a new election timeout. A pre-vote leaves the term and the vote unchanged.
  void become_candidate(bool is_pre, bool is_transfer);
  void become_leader();

  // Call this for every message from a leader of the current term. It fails if the sender cannot be that leader.
  Result<void> follow(NodeId leader);

  [[nodiscard]] bool has_changed() const { return has_changed_; }
  // Puts the role into `into` if it has changed since the last output.
  void take_change(Output& into);

 private:
  void leave_role();

  PartRef<State> state_;
  PartRef<DiskQueue> disk_;
  PartRef<ElectionTimer> timer_;
  PartRef<RoleExtensions> extensions_;
  Blob noop_payload_;
  bool has_changed_ = false;
};

}  // namespace quorate::raft
