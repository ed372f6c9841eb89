#pragma once

#include <optional>

#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// Leader stickiness (dissertation 4.2.3): a server that has heard from a leader within the last election timeout
// ignores vote requests. A removed or partly disconnected server can then not depose a leader that works.
//
// Lease reads depend on this rule for safety. A leader that a quorum has answered knows that no other leader can be
// elected for one election timeout, and answers reads from its own state for that long.
//
// This class knows when a leader was last heard, and whether its process is known to have died.
class Stickiness {
 public:
  explicit Stickiness(State& state) : state_(state) {}

  // Call this after State::now has advanced. Returns whether a leader has been heard since the previous tick.
  bool tick();
  [[nodiscard]] bool has_ticked() const { return first_tick_.has_value(); }

  void note_leader(NodeId leader);
  [[nodiscard]] MonoTime leader_heard() const { return heard_at_; }

  // The host has proof that the leader's process has ended, such as a refused connection. There is no point in
  // protecting that leader, so this server votes at once.
  void note_dead_leader(NodeId leader) { dead_leader_ = leader; }
  void forget_dead_leader() { dead_leader_ = NodeId{}; }
  [[nodiscard]] bool is_leader_dead() const { return dead_leader_ != NodeId{}; }

  // Returns whether a leader may hold a lease that depends on this server's refusal to vote.
  [[nodiscard]] bool may_support_lease() const;
  // Returns whether this server has to ignore a vote request from `candidate`.
  [[nodiscard]] bool ignores(NodeId candidate) const;

 private:
  [[nodiscard]] bool is_recent(MonoTime time) const;

  PartRef<State> state_;
  std::optional<MonoTime> first_tick_;
  // The leader that was heard last, in any term. The value survives a change of term, because that leader may not know
  // of the newer term yet, and may still use its lease.
  NodeId heard_leader_{};
  MonoTime heard_at_{};
  bool was_heard_since_tick_ = false;
  NodeId dead_leader_{};
};

}  // namespace quorate::raft
