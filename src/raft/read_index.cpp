// Linearizable reads (dissertation 6.4; ).

#include <algorithm>

#include "base/ensure.hpp"
#include "raft/core.hpp"

namespace quorate::raft {

void Core::read_index(std::uint64_t id, MonoTime now, bool by_lease) {
  ensure(applied_ <= commit_, "no state is ahead of what is committed (R-702)");
  ensure(now >= now_, "the clock is read when the request is here, not before (R-707)");
  if (waiting_reads_.size() >= config_.limits.waiting_reads_max) {
    refused_reads_.push_back(id);  // the state machine is that far behind.
    return;
  }
  if (by_lease && holds_lease(now)) {
    ++reads_by_lease_;
    answer_read(ReadWaiter{.from = NodeId{}, .id = id}, commit_);
    return;
  }
  if (auto* leader = std::get_if<Leader>(&role_)) {
    if (leader->rounds.size() + waiting_reads_.size() >= config_.limits.waiting_reads_max) {
      refused_reads_.push_back(id);
      return;
    }
    leader->rounds.add(ReadWaiter{.from = NodeId{}, .id = id}, read_point());
    must_replicate_ = true;
    return;
  }
  auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || follower->leader == NodeId{} ||
      follower->reads.size() + waiting_reads_.size() >= config_.limits.waiting_reads_max) {
    refused_reads_.push_back(id);  // at once; there is nobody to ask.
    return;
  }
  const std::uint64_t attempt = next_number();
  ensure(follower->reads.empty() || follower->reads.back().attempt < attempt, "a fresh number each time (R-703)");
  follower->reads.push_back(
      ForwardedRead{.attempt = attempt, .id = id, .deadline = after_us(now_, config_.timing.election_us)});
  send(follower->leader, ReadRequest{.term = hard_state_.term, .attempt = attempt});
}

std::optional<Index> Core::read_point() const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || commit_ < leader->term_start) {
    return std::nullopt;
  }
  ensure(leader->announced <= log_.last().index, "a leader never cuts its own log (I-103)");
  return std::max(commit_, leader->announced);
}

// an answer to a round confirms every read that waited when the round began, and no later one. An index that
// was only announced is not handed out before it is committed, because a later leader's log may never reach it.
void Core::confirm_rounds(Leader& leader) {
  const auto answered = [this, &leader](Index known) {
    return electorate_.quorum_value<std::uint64_t>([this, &leader, known](NodeId voter) {
      if (voter == config_.self) {
        return leader.rounds.newest();
      }
      const Progress* peer = find_peer(voter);
      return peer == nullptr || peer->match() < known ? std::uint64_t{0} : peer->confirmed_round;
    });
  };
  const std::uint64_t round = answered(Index{});
  // Whoever lacks the term's first entry may not know that there are leases.
  const std::uint64_t leased = config_.has_leases ? answered(leader.term_start) : 0;
  ensure(round <= leader.rounds.newest(), "nobody answers a round that was never sent (R-703)");
  leader.confirmed.clear();
  leader.rounds.confirm(round, leader.confirmed, leased, commit_);
  ensure(leader.confirmed.empty() || commit_ >= leader.term_start, "no index before a commit in the own term (R-702)");
  for (const ConfirmedRead& read : leader.confirmed) {
    ensure(read.index <= commit_, "a read's index is committed (R-702)");
    answer_read(read.waiter, read.index);
  }
}

// No index: to be asked again.
void Core::answer_read(const ReadWaiter& waiter, std::optional<Index> index) {
  ensure(waiter.from != config_.self, "the own reads are answered here");
  if (waiter.from != NodeId{}) {
    send(waiter.from, ReadReply{.term = hard_state_.term,
                                .attempt = waiter.id,
                                .index = index.value_or(Index{}),
                                .is_refused = !index.has_value()});
  } else if (index && *index <= applied_) {
    ready_reads_.push_back(waiter.id);
  } else if (index) {
    waiting_reads_.push_back(Read{.id = waiter.id, .index = *index});
  } else {
    refused_reads_.push_back(waiter.id);
  }
}

// a lost question or answer is asked again by whoever waits, under a fresh number.
void Core::expire_forwarded_reads(Follower& follower) {
  ensure(follower.reads.empty() || follower.leader != NodeId{}, "somebody was asked (R-705)");
  std::erase_if(follower.reads, [this](const ForwardedRead& read) {
    const bool is_late = now_ >= read.deadline;
    if (is_late) {
      refused_reads_.push_back(read.id);
    }
    return is_late;
  });
}

std::size_t Core::unconfirmed_reads() const {
  const auto* leader = std::get_if<Leader>(&role_);
  return leader == nullptr ? 0 : leader->rounds.size();
}

void Core::connected(NodeId peer) {
  repair_.meet(peer);
  if (Progress* const progress = find_peer(peer); progress != nullptr && progress->snapshot) {
    // The answer to the last part may have gone with the former link, which may have been far slower.
    SnapshotTransfer& transfer = *progress->snapshot;
    transfer.deadline = std::min(transfer.deadline, after_us(now_, config_.timing.election_us));
  }
  auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || follower->leader != peer) {
    return;
  }
  for (ForwardedRead& read : follower->reads) {
    const std::uint64_t attempt = next_number();
    ensure(read.attempt < attempt, "a fresh number each time (R-703)");
    read.attempt = attempt;
    read.deadline = after_us(now_, config_.timing.election_us);
    send(peer, ReadRequest{.term = hard_state_.term, .attempt = read.attempt});
  }
}

Result<void> Core::on(NodeId from, const ReadRequest& request) {
  ensure(from != config_.self, "nobody asks himself over the network");
  auto* leader = std::get_if<Leader>(&role_);
  const ReadWaiter waiter{.from = from, .id = request.attempt};
  if (leader == nullptr || request.term != hard_state_.term ||
      leader->rounds.size() >= config_.limits.waiting_reads_max) {
    answer_read(waiter, std::nullopt);
    return {};
  }
  leader->rounds.add(waiter, read_point());
  must_replicate_ = true;
  return {};
}

Result<void> Core::on(NodeId /*from*/, const ReadReply& reply) {
  auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || reply.term != hard_state_.term) {
    return {};
  }
  if (doubt_ && doubt_->attempt == reply.attempt) {
    if (reply.is_refused) {
      doubt_->ask_again = after_us(now_, config_.timing.heartbeat_us);
    } else {
      doubt_->needed = reply.index;
      end_doubt(*follower);
    }
    return {};
  }
  const auto found = std::ranges::find(follower->reads, reply.attempt, &ForwardedRead::attempt);
  if (found == follower->reads.end()) {
    return {};  // not the attempt that waits.
  }
  ensure(reply.attempt <= numbers_, "only what was asked is answered (R-009)");
  const std::uint64_t id = found->id;
  follower->reads.erase(found);
  answer_read(ReadWaiter{.from = NodeId{}, .id = id}, reply.is_refused ? std::nullopt : std::optional(reply.index));
  return {};
}

// checked after the request arrived and before the state is read.
bool Core::holds_lease(MonoTime now) const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || !config_.has_leases || !config_.has_stickiness || !config_.has_check_quorum) {
    return false;
  }
  if (!electorate_.contains(config_.self)) {
    return false;  // its successor may be its only voter, who waits for nobody when it starts again.
  }
  if (leader->has_spoiled_lease || commit_ < leader->term_start || !leader->rounds.confirmed_at()) {
    return false;
  }
  const std::int64_t election = config_.timing.election_us;
  const std::int64_t safe_us = election - election * config_.lease.drift_ppm / 1'000'000 - config_.lease.margin_us;
  ensure(safe_us < election, "a lease ends before anybody else can lead (R-707)");
  return elapsed_us(*leader->rounds.confirmed_at(), now) < safe_us;
}

}  // namespace quorate::raft
