#include "replicated_log/raft/basic/election_timer.hpp"

#include <algorithm>

#include "support/base/ensure.hpp"

namespace quorate::raft {
namespace {

constexpr unsigned doublings_max = 20;
// A low priority stops delaying a server after this many lost campaigns, because the preferred servers may be down.
constexpr unsigned delayed_campaigns = 3;

}  // namespace

std::int64_t ElectionTimer::draw_below(std::int64_t bound_us) {
  ensure(bound_us > 0, "the range of a random timeout is not empty");
  return static_cast<std::int64_t>(prng_.below(static_cast<std::uint64_t>(bound_us)));
}

// Returns how much longer this server waits than one with the default priority, which waits for about `wait_us`.
std::int64_t ElectionTimer::priority_delay_us(std::int64_t wait_us) const {
  const unsigned priority = state_->config.priority;
  if (priority >= priority_default || lost_campaigns_ >= delayed_campaigns) {
    return 0;
  }
  return 2 * wait_us * (priority_default - priority) / priority_default * (delayed_campaigns - lost_campaigns_) /
         delayed_campaigns;
}

MonoTime ElectionTimer::draw_deadline() {
  const Timing& timing = state_->timing();
  // If the leader is known to be dead, the timeout only has to be long enough to collect the votes. That takes a round
  // trip and a disk write of unknown duration, so start at one heartbeat interval and double after each failure.
  const std::int64_t fast_us = timing.heartbeat_us << std::min(doublings_, doublings_max);
  if (stickiness_->is_leader_dead() && fast_us < timing.election_us) {
    const std::int64_t spread_us = doublings_ == 0 ? timing.heartbeat_us / 5 : fast_us;
    return after_us(state_->now, fast_us + priority_delay_us(fast_us) + draw_below(spread_us + 1));
  }
  const std::int64_t wait_us =
      timing.election_us + priority_delay_us(timing.election_us) + draw_below(timing.election_us);
  return after_us(state_->now, wait_us);
}

void ElectionTimer::tick(std::int64_t passed_us) {
  ensure(passed_us >= 0, "monotonic time does not go back");
  const bool is_first = !stickiness_->has_ticked();
  const bool has_heard = stickiness_->tick();
  Follower* const follower = state_->as_follower();
  if (follower == nullptr) {
    return;
  }
  if (is_first) {
    follower->deadline = draw_deadline();
  }
  // A long gap between two ticks means that this process was paused, which says nothing about the leader. So a gap
  // counts as at most half a timeout of silence. It does not count at all if the leader was heard during it.
  const bool is_leader_alive = has_heard && !stickiness_->is_leader_dead();
  const std::int64_t pause_us = is_leader_alive ? passed_us : passed_us - state_->timing().election_us / 2;
  if (pause_us > 0) {
    follower->deadline = after_us(follower->deadline, pause_us);
  }
}

void ElectionTimer::on_leader_heard(NodeId leader) {
  ensure(state_->role() == Role::follower, "only a follower has a leader");
  end_fast_failover();
  lost_campaigns_ = 0;
  stickiness_->note_leader(leader);
  state_->as_follower()->deadline = draw_deadline();
}

// Fast failover is disabled while leases are on. If a live leader were wrongly reported dead, it would serve stale
// reads under its lease. Without leases, such a mistake costs only an election.
void ElectionTimer::on_process_gone(NodeId peer) {
  ensure(peer != state_->self(), "the process that has ended is another server's (R-221)");
  Follower* const follower = state_->as_follower();
  if (follower == nullptr || follower->leader != peer || peer == NodeId{} || state_->config.has_leases) {
    return;
  }
  stickiness_->note_dead_leader(peer);
  const std::int64_t heartbeat_us = state_->timing().heartbeat_us;
  const std::int64_t wait_us = priority_delay_us(heartbeat_us) + draw_below(heartbeat_us / 5 + 1);
  follower->deadline = std::min(follower->deadline, after_us(state_->now, wait_us));
}

void ElectionTimer::on_campaign_lost(bool may_be_too_short) {
  ensure(state_->role() == Role::candidate, "only a candidate loses a campaign");
  ++lost_campaigns_;
  if (may_be_too_short) {
    ++doublings_;
  }
}

// Winning does not end the fast failover. A rival that has just won its pre-vote can still depose this leader by
// raising the term, without being able to win. In that case this server should campaign again quickly.
void ElectionTimer::on_campaign_won() {
  ensure(state_->role() == Role::candidate, "only a candidate wins a campaign");
  lost_campaigns_ = 0;
  ++doublings_;
}

void ElectionTimer::tick_leader(bool is_transferring) {
  const MonoTime elected = state_->as_leader()->since;
  if (is_transferring || elapsed_us(elected, state_->now) >= state_->timing().election_us) {
    end_fast_failover();
  }
}

void ElectionTimer::end_fast_failover() {
  stickiness_->forget_dead_leader();
  doublings_ = 0;
}

}  // namespace quorate::raft
