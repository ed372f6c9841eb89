#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/catch_up.hpp"
#include "replicated_log/raft/extensions/leadership_transfer.hpp"
#include "replicated_log/raft/extensions/read_index.hpp"
#include "support/base/result.hpp"

namespace quorate::raft {

// The change of members that a leader is carrying out.
struct MemberChange {
  std::vector<Member> target;
  QuorumGroups groups = {};
  std::vector<CatchUp> joining = {};  // The future voters that have to catch up first.
  bool is_switching = false;          // The target, or the joint configuration that leads to it, is in the log.
  bool is_forced = false;             // The change goes ahead even if no quorum of the target is healthy.
};

// Changes the members of the cluster, on the leader (dissertation chapter 4).
//
// Servers learn of a new configuration at different times. So a change is safe only if every majority of the old
// voters overlaps every majority of the new ones. A change takes these steps:
// 1. New voters are added as learners, and catch up.
// 2. If at most one voter differs, the majorities always overlap, and one entry switches to the target.
// 3. Otherwise the leader first appends a joint configuration, in which every decision needs a majority of both the old
//    and the new voters. When that is committed, it appends the target.
// With groups and weights, step 2 does not hold, so every change of the voters takes step 3. Only one change runs at a
// time.
class MemberChanges {
 public:
  MemberChanges(State& state, LeadershipTransfer& transfer, ReadIndex& reads)
      : state_(state), transfer_(transfer), reads_(reads) {}

  // Fails with the reason if no change can start now.
  [[nodiscard]] Result<void> may_start() const;
  // See Core::change_members() and Core::change_members_at_once().
  Result<void> start(std::vector<Member> target, QuorumGroups groups, bool is_forced);
  Result<void> start_at_once(std::vector<Member> target, QuorumGroups groups);

  // Takes the next step if there is one. Call this whenever time passes, a follower acknowledges or an entry commits.
  void advance();
  // Appends the target of a committed joint configuration. Any leader does this, also one that did not start the
  // change.
  void leave_joint();
  // Call this when the leadership ends. The next leader may still complete a change that has reached the log.
  void abandon();

  [[nodiscard]] const std::optional<MemberChange>& current() const { return change_; }
  [[nodiscard]] bool has_outcome() const { return outcome_.has_value(); }
  void take_outcome(Output& into);

 private:
  [[nodiscard]] bool has_healthy_quorum(const std::vector<Member>& target, const QuorumGroups& groups) const;
  [[nodiscard]] bool have_learners_caught_up();
  void append(const Configuration& configuration);
  void end(bool is_done, std::string_view reason = {});

  PartRef<State> state_;
  PartRef<LeadershipTransfer> transfer_;
  PartRef<ReadIndex> reads_;
  std::optional<MemberChange> change_;
  std::optional<ChangeOutcome> outcome_;  // The result of the last change, kept until the next output.
};

}  // namespace quorate::raft
