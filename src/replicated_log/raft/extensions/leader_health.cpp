#include "replicated_log/raft/extensions/leader_health.hpp"

#include "support/base/ensure.hpp"

namespace quorate::raft {

void LeaderHealth::begin(std::int64_t flush_us) {
  ensure(flush_us >= 0, "the duration of a flush is not negative");
  flush_us_ = flush_us;
  progressed_ = MonoTime{};
  committed_ = Index{};
}

LeaderHealth::Verdict LeaderHealth::check() {
  ensure(state_->role() == Role::leader, "only a leader can step down");
  if (state_->config.has_check_quorum && !state_->has_live_quorum()) {
    return Verdict::step_down;
  }
  note_commits();
  if (are_entries_blocked()) {
    return Verdict::step_aside;
  }
  return check_disk();
}

void LeaderHealth::note_commits() {
  const Index commit = state_->commit;
  ensure(committed_ <= commit, "the commit index never falls (I-105)");
  const bool is_idle = commit == state_->log.last().index || transfer_->is_active();
  if (raw(progressed_) == 0 || commit > committed_ || is_idle) {
    progressed_ = state_->now;
    committed_ = commit;
  }
}

// Returns whether the network delivers this leader's heartbeats but not its entries. A long time without a commit does
// not prove that: the followers' disks may be slow or full, and another leader would do no better. So also require:
// - Some follower still answers heartbeats, although a delivery to it has failed since the last commit.
// - Such followers and those that do receive entries are a quorum, so they can elect a leader without this server.
bool LeaderHealth::are_entries_blocked() const {
  constexpr std::int64_t wait_us_min = 3'000'000;
  const Timing& timing = state_->timing();
  const std::int64_t wait_us =
      std::max(wait_us_min, 2 * std::clamp(timing.stall_us, timing.election_us, 2 * timing.election_us));
  if (elapsed_us(progressed_, state_->now) <= wait_us) {
    return false;
  }
  const auto is_blocked = [this](const Progress& peer) {
    return peer.undelivered > progressed_ && state_->is_responsive(peer);
  };
  const auto can_elect_another = [&](NodeId voter) {
    const Progress* peer = state_->find_peer(voter);
    return peer != nullptr && state_->is_responsive(*peer) && (is_blocked(*peer) || peer->match() > state_->commit);
  };
  return std::ranges::any_of(state_->peers(), is_blocked) && state_->electorate.has_quorum(can_elect_another);
}

// If all disks are slow, a fixed limit would make each leader give up before its first write completes. So a disk
// counts as stalled only after twice the time of its quickest write.
std::int64_t LeaderHealth::stall_limit_us() const {
  const Timing& timing = state_->timing();
  const std::int64_t usual_us = std::min(2 * flush_us_, slow_disk_timeouts_max * timing.election_us);
  return std::max({timing.stall_us, timing.election_us, usual_us});
}

LeaderHealth::Verdict LeaderHealth::check_disk() {
  if (is_best_left_leading()) {
    disk_->restart_wait();  // A full disk does not count as stalled until a majority can write again.
  }
  const bool is_stalled = disk_->wait_us() > stall_limit_us();
  if (!is_stalled || state_->electorate.is_alone(state_->self())) {
    return Verdict::keep_leading;
  }
  if (disk_->wait_us() > stall_limit_us() + state_->timing().election_us) {
    return Verdict::step_down;  // The leadership transfer has not succeeded in time.
  }
  if (transfer_->is_active() || transfer_->start(transfer_->successor({}))) {
    return Verdict::keep_leading;
  }
  return Verdict::step_down;
}

}  // namespace quorate::raft
