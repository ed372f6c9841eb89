#include "replicated_log/raft/extensions/stickiness.hpp"

#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::raft {

// A leader's message that arrives between two ticks counts as heard at the later tick. An earlier time could let this
// server vote while the leader's lease still runs.
bool Stickiness::tick() {
  if (!first_tick_) {
    first_tick_ = state_->now;
  }
  const bool was_heard = std::exchange(was_heard_since_tick_, false);
  if (was_heard) {
    heard_at_ = state_->now;
  }
  return was_heard;
}

void Stickiness::note_leader(NodeId leader) {
  ensure(leader != state_->self(), "a server does not follow itself");
  heard_leader_ = leader;
  heard_at_ = state_->now;
  was_heard_since_tick_ = true;
}

bool Stickiness::is_recent(MonoTime time) const {
  return elapsed_us(time, state_->now) < state_->timing().election_us;
}

bool Stickiness::may_support_lease() const {
  return state_->config.has_leases && heard_leader_ != NodeId{} && is_recent(heard_at_);
}

bool Stickiness::ignores(NodeId candidate) const {
  // This server may have granted a lease before it restarted, so it does not vote for one election timeout.
  if (state_->config.has_leases && (!first_tick_ || is_recent(*first_tick_))) {
    return true;
  }
  if (may_support_lease() && heard_leader_ != candidate) {
    return true;
  }
  if (!state_->config.has_stickiness) {
    return false;
  }
  if (state_->role() == Role::leader) {
    return state_->has_live_quorum();
  }
  // If the candidate is the known leader itself, that leader has stepped down and needs no protection.
  const NodeId leader = state_->leader();
  return leader != NodeId{} && leader != candidate && leader != dead_leader_ && is_recent(heard_at_);
}

}  // namespace quorate::raft
