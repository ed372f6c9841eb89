// Leadership transfer (dissertation 3.10; R-5xx), and the leader that cannot write.

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "raft/core.hpp"

namespace quorate::raft {

Result<void> Core::transfer_leadership(NodeId target) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) {
    return failure(ErrorCode::refused, "this server is not the leader");
  }
  const Progress* peer = find_peer(target);
  if (peer == nullptr || !electorate_.incoming().contains(target)) {
    return failure(ErrorCode::refused, "leadership goes to another voter only (R-502)");
  }
  if (!answers(*peer)) {
    return failure(ErrorCode::refused, "that server does not answer (R-502)");
  }
  ensure(target != config_.self, "leadership goes to another server (R-502)");
  leader->transfer =
      Transfer{.target = target, .deadline = after_us(now_, config_.timing.election_us), .is_sent = false};
  must_replicate_ = true;
  drive_transfer(*leader);
  return {};
}

void Core::drive_transfer(Leader& leader) {
  if (!leader.transfer) {
    return;
  }
  Transfer& transfer = *leader.transfer;
  ensure(transfer.target != config_.self, "leadership goes to another server (R-502)");
  const Progress* peer = find_peer(transfer.target);
  ensure(peer != nullptr && electorate_.incoming().contains(transfer.target), "no change goes on meanwhile (R-502)");
  if (now_ >= transfer.deadline) {
    leader.transfer.reset();  // R-501 step 5, R-502: it serves again.
    leave_joint(leader);
    return;
  }
  if (!transfer.is_sent && peer->match() == log_.last().index) {
    ensure(peer->match() >= leader.term_start, "who takes over has what this leader has (R-501)");
    leader.has_spoiled_lease = true;  // before the message leaves; it may arrive at any time.
    transfer.is_sent = true;
    send(transfer.target, TimeoutNow{.term = hard_state_.term});
  }
}

void Core::set_priority_of(NodeId peer, unsigned priority) {
  ensure(priority <= priority_default, "no priority is above the default (R-220)");
  if (Progress* progress = find_peer(peer)) {
    progress->priority = priority;
  }
}

unsigned Core::priority_of(NodeId peer) const {
  const std::span<const Progress> all = peers();
  const auto found = std::ranges::find(all, peer, &Progress::id);
  return found == all.end() ? priority_default : found->priority;
}

// A transfer first sends the target what it lacks, and writes wait meanwhile. So the target may lag, but not by much.
NodeId Core::successor(std::span<const NodeId> besides) const {
  constexpr std::uint64_t lag_entries_max = 10'000;
  const auto* leader = std::get_if<Leader>(&role_);
  const Progress* heir = leader != nullptr ? find_heir(*leader, lag_entries_max, besides) : nullptr;
  ensure(heir == nullptr || std::ranges::count(besides, heir->id()) == 0, "an excluded server is not chosen");
  return heir != nullptr ? heir->id() : NodeId{};
}

// the longest log is likeliest to win. A higher priority goes first if it is at most `lag_max` entries behind.
const Progress* Core::find_heir(const Leader& leader, std::uint64_t lag_max, std::span<const NodeId> besides) const {
  const auto may_lead = [&](const Progress& peer) {
    return electorate_.incoming().contains(peer.id()) && answers(peer) && std::ranges::count(besides, peer.id()) == 0;
  };
  const Progress* heir = nullptr;
  for (const Progress& peer : leader.peers) {
    heir = may_lead(peer) && (heir == nullptr || peer.match() > heir->match()) ? &peer : heir;
  }
  if (heir == nullptr) {
    return nullptr;
  }
  const std::uint64_t longest = raw(heir->match());
  const auto rank = [](const Progress& peer) { return std::pair(peer.priority, peer.match()); };
  for (const Progress& peer : leader.peers) {
    const bool is_close = peer.state() != ProgressState::snapshot && raw(peer.match()) + lag_max >= longest;
    heir = may_lead(peer) && is_close && rank(peer) > rank(*heir) ? &peer : heir;
  }
  ensure(heir->id() != config_.self, "leadership goes to another server (R-502)");
  return heir;
}

// a leader that is no member any more has nothing to wait for, so the others need not wait for a time-out
// either. If the heir does not win, time-outs decide as ever.
void Core::name_successor(const Leader& leader) {
  ensure(!electorate_.contains(config_.self), "who stays a voter goes on leading (R-409)");
  if (const Progress* heir = find_heir(leader)) {
    send(heir->id(), TimeoutNow{.term = hard_state_.term});
  }
}

Result<void> Core::on(NodeId from, const TimeoutNow& message) {
  const auto* follower = std::get_if<Follower>(&role_);
  const bool is_meant = follower != nullptr && message.term == hard_state_.term && follower->leader == from;
  ensure(from != config_.self, "nobody writes to himself");
  if (is_meant && electorate_.contains(config_.self) && may_campaign()) {
    campaign(false, true);  // R-501 step 4: at once, without a pre-vote.
  }
  return {};
}

// Who was elected although its disk is slow had no quicker rival: where all disks are, each leader would give up
// before its first write has ended. So a disk hangs only when it takes twice as long as its quickest write did.
std::int64_t Core::patience_for_disk(const Leader& leader) const {
  ensure(leader.flush_us >= 0, "a write ends after it began");
  const Timing& timing = config_.timing;
  const std::int64_t usual_us = std::min(2 * leader.flush_us, slow_disk_timeouts_max * timing.election_us);
  return std::max({timing.stall_us, timing.election_us, usual_us});
}

// A single voter has nobody to hand over to.
bool Core::is_stalled(const Leader& leader) const {
  ensure(pending_.empty() || pending_.front().since <= now_, "no write began in the future");
  return !pending_.empty() && !electorate_.is_alone(config_.self) &&
         elapsed_us(pending_.front().since, now_) > patience_for_disk(leader);
}

// A leader with a hung disk would block the cluster for ever by its heartbeats (K-03).
void Core::give_up_stalled_leadership(Leader& leader) {
  ensure(is_stalled(leader), "leadership is given up for a disk that hangs (R-113)");
  const std::int64_t silent_us = elapsed_us(pending_.front().since, now_);
  if (silent_us > patience_for_disk(leader) + config_.timing.election_us) {
    become_follower(hard_state_.term, NodeId{});
    return;
  }
  if (leader.transfer) {
    return;
  }
  if (!transfer_leadership(successor({}))) {
    become_follower(hard_state_.term, NodeId{});
  }
}

void Core::note_service(Leader& leader) const {
  ensure(leader.committed <= commit_, "commitment goes forward (I-105)");
  if (raw(leader.served) == 0 || commit_ > leader.committed || commit_ == log_.last().index || leader.transfer) {
    leader.served = now_;
    leader.committed = commit_;
  }
}

// F-108: its heartbeats get through, so nobody else leads, and its entries do not: a path that loses what is large,
// say. Links that had to be given up are the proof: whose disks are slow or full has received everything, and nobody
// would lead better. With those that entries do reach, their servers have to be a majority: that can do without this
// one, and holds all that is committed.
bool Core::is_in_the_way(const Leader& leader) const {
  constexpr std::int64_t patience_us_min = 3'000'000;
  ensure(leader.served <= now_, "it is known since when nothing was committed");
  const Timing& timing = config_.timing;
  const std::int64_t patience_us =
      std::max(patience_us_min, 2 * std::clamp(timing.stall_us, timing.election_us, 2 * timing.election_us));
  if (elapsed_us(leader.served, now_) <= patience_us) {
    return false;
  }
  const auto is_cut = [&leader](const Progress& peer) { return peer.undelivered > leader.served; };
  const auto is_cut_and_there = [&](const Progress& peer) { return is_cut(peer) && answers(peer); };
  return std::ranges::any_of(leader.peers, is_cut_and_there) && electorate_.has_quorum([&](NodeId voter) {
    const auto peer = std::ranges::find(leader.peers, voter, &Progress::id);
    return peer != leader.peers.end() && answers(*peer) && (is_cut(*peer) || peer->match() > commit_);
  });
}

void Core::make_way() {
  constexpr std::int64_t others_first_timeouts = 4;
  ensure(role() == Role::leader, "who does not lead is in nobody's way");
  become_follower(hard_state_.term, NodeId{});
  std::get<Follower>(role_).deadline = after_us(now_, others_first_timeouts * config_.timing.election_us);
}

}  // namespace quorate::raft
