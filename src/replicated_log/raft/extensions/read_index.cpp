#include "replicated_log/raft/extensions/read_index.hpp"

#include <algorithm>

#include "support/base/ensure.hpp"

namespace quorate::raft {

void ReadIndex::start(std::uint64_t id, MonoTime now, bool by_lease) {
  ensure(now >= state_->now, "a read's time is not before the last tick (R-707)");
  const ReadWaiter own{.from = NodeId{}, .id = id};
  const std::size_t reads_max = state_->limits().waiting_reads_max;
  if (indexed_.size() < reads_max && by_lease && holds_lease(now)) {
    ++reads_by_lease_;
    answer(own, state_->commit);
    return;
  }
  if (state_->leader() == NodeId{} || indexed_.size() + rounds_.size() + forwarded_.size() >= reads_max) {
    refused_.push_back(id);
    return;
  }
  if (Leader* const leader = state_->as_leader()) {
    rounds_.add(own, read_point());
    leader->must_replicate = true;
    return;
  }
  ask_leader(forwarded_.emplace_back(Forwarded{.id = id}));
}

// Delivers a read's index to the follower that asked, or to this server's own read. Without an index, the read is
// refused, and its client tries again.
void ReadIndex::answer(const ReadWaiter& waiter, std::optional<Index> index) {
  ensure(waiter.from != state_->self(), "this server's own reads have no sender");
  if (waiter.from != NodeId{}) {
    outbox_->send(waiter.from, ReadReply{.term = state_->term(),
                                         .attempt = waiter.id,
                                         .index = index.value_or(Index{}),
                                         .is_refused = !index.has_value()});
  } else if (!index) {
    refused_.push_back(waiter.id);
  } else if (*index <= state_->applied) {
    ready_.push_back(waiter.id);
  } else {
    indexed_.push_back(Indexed{.id = waiter.id, .index = *index});
  }
}

void ReadIndex::on_applied() {
  ensure(state_->applied <= state_->commit, "a read sees only committed entries (R-702)");
  take_confirmed();
  std::erase_if(indexed_, [this](const Indexed& read) {
    const bool is_ready = read.index <= state_->applied;
    if (is_ready) {
      ready_.push_back(read.id);
    }
    return is_ready;
  });
}

// A read that already has its index stays valid, whichever server leads next.
void ReadIndex::abandon() {
  ensure(forwarded_.empty() || rounds_.size() == 0, "a server does not lead and follow at once");
  for (const Forwarded& read : forwarded_) {
    refused_.push_back(read.id);
  }
  forwarded_.clear();
  std::vector<ReadWaiter> waiters;
  rounds_.take_all(waiters);
  for (const ReadWaiter& waiter : waiters) {
    answer(waiter, std::nullopt);
  }
  rounds_ = ReadRounds{};
  has_given_up_lease_ = false;
}

void ReadIndex::take_results(Output& into) {
  ensure(indexed_.empty() || indexed_.front().index > state_->applied,
         "a read stops waiting once its index is applied (R-702)");
  into.reads.swap(ready_);
  into.refused_reads.swap(refused_);
}

// The leader also starts a round unless its answer is enough, so a voter that the follower cannot reach delays nothing.
void ReadIndex::on_query(NodeId from, const TermQuery& query) {
  const ReadRequest request{.term = query.term, .attempt = query.attempt};
  const std::optional<Index> index = read_point();
  if (query.term == state_->term() && state_->role() != Role::leader && query.configuration) {
    term_check_->answer_as_voter(from, query);
  } else if (query.term != state_->term() || !index || !term_check_->answer_as_leader(from, query, *index)) {
    await_round(from, request, index);
  }
}

// ---- On the leader.

// The request does not say whether it is for a read or a doubt, so it gets the higher index.
void ReadIndex::on_request(NodeId from, const ReadRequest& request) {
  await_round(from, request, doubt_point());
}

// The server may have acknowledged any marked entry to a follower, which can still count that (see EarlyCommit).
std::optional<Index> ReadIndex::doubt_point() const {
  const std::optional<Index> index = read_point();
  return index ? std::optional(std::max(*index, state_->as_leader()->marked)) : std::nullopt;
}

// A follower's read is always confirmed by a round of heartbeats, never by the lease. Checking the lease needs the
// exact time at which the read arrived, and the core is given that time only for this server's own reads.
void ReadIndex::await_round(NodeId from, const ReadRequest& request, std::optional<Index> index) {
  Leader* const leader = state_->as_leader();
  if (leader == nullptr || request.term != state_->term() || rounds_.size() >= state_->limits().waiting_reads_max) {
    refuse_request(from, request);
    return;
  }
  rounds_.add(ReadWaiter{.from = from, .id = request.attempt}, index);
  leader->must_replicate = true;
}

void ReadIndex::refuse_request(NodeId from, const ReadRequest& request) {
  ensure(from != NodeId{}, "a request has a sender");
  answer(ReadWaiter{.from = from, .id = request.attempt}, std::nullopt);
}

// A follower may already have committed the entries that this leader has announced as flushed, and answered its clients
// (see EarlyCommit). So the read index has to include those entries.
std::optional<Index> ReadIndex::read_point() const {
  if (!state_->has_committed_in_term()) {
    return std::nullopt;
  }
  const Index announced = state_->as_leader()->announced;
  ensure(announced <= state_->log.last().index, "a leader never truncates its own log (I-103)");
  return std::max(state_->commit, announced);
}

std::uint64_t ReadIndex::begin_round() {
  return rounds_.begin(state_->now);
}

// Returns the newest round that a quorum has answered. Only the followers that hold the entry at `held` count.
std::uint64_t ReadIndex::round_of_quorum(Index held) const {
  const auto round = state_->electorate.quorum_value<std::uint64_t>([this, held](NodeId voter) {
    if (voter == state_->self()) {
      return rounds_.newest();
    }
    const Progress* peer = state_->find_peer(voter);
    return peer == nullptr || peer->match() < held ? std::uint64_t{0} : peer->confirmed_round;
  });
  ensure(round <= rounds_.newest(), "no follower answers a round that was never sent (R-703)");
  return round;
}

// With EarlyCommit, a read's index can be above the commit index. Such a read is held back until its index is
// committed, because if this leader were deposed, the next leader's log might never reach that index.
void ReadIndex::confirm_rounds() {
  const std::uint64_t round = round_of_quorum(Index{});
  // Followers learn from the term's first entry that leases are on, so only those that have it count for a lease
  //
  const std::uint64_t leased = state_->config.has_leases ? round_of_quorum(state_->as_leader()->term_start) : 0;
  confirmed_.clear();
  rounds_.confirm(round, confirmed_, leased, state_->commit);
  ensure(confirmed_.empty() || state_->has_committed_in_term(), "reads wait for the term's first commit (R-702)");
  for (const ConfirmedRead& read : confirmed_) {
    ensure(read.index <= state_->commit, "a read's index is committed (R-702)");
    answer(read.waiter, read.index);
  }
}

void ReadIndex::on_commit(bool is_first) {
  ensure(state_->role() == Role::leader, "only a leader confirms reads");
  if (is_first) {
    rounds_.fix(state_->commit);
  } else if (rounds_.size() > 0) {
    confirm_rounds();
  }
}

bool ReadIndex::holds_lease(MonoTime now) const {
  const Config& config = state_->config;
  if (!config.has_leases || !config.has_stickiness || !config.has_check_quorum) {
    return false;
  }
  // A leader that is being removed has no lease. It may leave a single voter behind, which elects itself at once after
  // a restart, without waiting for any lease to end.
  if (!state_->electorate.contains(state_->self())) {
    return false;
  }
  if (has_given_up_lease_ || !state_->has_committed_in_term() || !rounds_.confirmed_at()) {
    return false;
  }
  const std::int64_t election_us = std::min(config.timing.election_us, state_->promise_us);
  const std::int64_t drift_us = election_us * config.lease.drift_ppm / 1'000'000;
  const std::int64_t lease_us = election_us - drift_us - config.lease.margin_us;
  ensure(lease_us < election_us, "a lease ends before another server can lead (R-707)");
  return elapsed_us(*rounds_.confirmed_at(), now) < lease_us;
}

// ---- On a follower.

// Every request gets a new number. The answer to an earlier request may carry an index from before the read arrived.
void ReadIndex::ask_leader(Forwarded& read) {
  ensure(state_->role() == Role::follower, "only a follower asks for a read index (R-705)");
  read.attempt = state_->next_request_id();
  read.deadline = after_us(state_->now, state_->timing().election_us);
  read.tally = term_check_->ask(read.attempt);
}

void ReadIndex::on_answer(NodeId from, const TermAnswer& answer) {
  const auto read = std::ranges::find(forwarded_, answer.attempt, &Forwarded::attempt);
  if (read != forwarded_.end()) {
    term_check_->count(read->tally, from, answer);
    take_confirmed();
  }
}

void ReadIndex::take_confirmed() {
  std::erase_if(forwarded_, [this](const Forwarded& read) {
    const std::optional<Index> index = term_check_->result(read.tally);
    if (index) {
      answer(ReadWaiter{.from = NodeId{}, .id = read.id}, index);
    }
    return index.has_value();
  });
}

void ReadIndex::on_reply(const ReadReply& reply) {
  const auto found = std::ranges::find(forwarded_, reply.attempt, &Forwarded::attempt);
  if (found == forwarded_.end()) {
    return;
  }
  ensure(reply.attempt <= state_->last_request_id, "only a request that was sent is answered (R-009)");
  const ReadWaiter own{.from = NodeId{}, .id = found->id};
  forwarded_.erase(found);
  answer(own, reply.is_refused ? std::nullopt : std::optional(reply.index));
}

void ReadIndex::on_connected(NodeId peer) {
  ensure(forwarded_.empty() || state_->leader() != NodeId{}, "reads are forwarded only to a known leader (R-705)");
  if (peer != state_->leader()) {
    return;
  }
  for (Forwarded& read : forwarded_) {
    ask_leader(read);
  }
}

void ReadIndex::expire_forwarded() {
  ensure(forwarded_.empty() || state_->leader() != NodeId{}, "reads are forwarded only to a known leader (R-705)");
  std::erase_if(forwarded_, [this](const Forwarded& read) {
    const bool is_late = state_->now >= read.deadline;
    if (is_late) {
      refused_.push_back(read.id);
    }
    return is_late;
  });
}

}  // namespace quorate::raft
