#include "replicated_log/raft/extensions/early_commit.hpp"

#include <algorithm>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::raft {

// ---- On the leader.

void EarlyCommit::await_commit(NodeId peer) {
  ensure(peer != state_->self(), "the waiting server is a peer");
  Progress* const progress = state_->find_peer(peer);
  if (progress == nullptr) {
    return;
  }
  progress->awaited = state_->log.last().index;
  const VoterSet& voters = state_->electorate.incoming();
  if (voters.are_quorum(state_->self(), peer) || !may_announce_to(peer)) {
    return;
  }
  state_->as_leader()->marked = progress->awaited;
  for (const NodeId voter : voters.ids()) {
    if (voter != state_->self() && voter != peer && voters.has_weight(voter)) {
      outbox_->send(voter, CommitMark{.term = state_->term(), .waiter = peer, .index = progress->awaited});
    }
  }
}

// The follower applies the ordinary commit rule, so the leader must be settled. Leases must be off, because a lease
// read uses the leader's commit index, and could miss a write that a follower has committed early.
bool EarlyCommit::may_announce_to(NodeId peer) const {
  ensure(state_->role() == Role::leader, "only a leader announces its flush");
  const VoterSet& voters = state_->electorate.incoming();
  const bool saves_time = voters.are_quorum(state_->self(), peer) || state_->link_to(peer).is_slow;
  return saves_time && voters.contains(peer) && state_->is_settled_leader() && !state_->config.has_leases;
}

void EarlyCommit::announce_flush() {
  Leader& leader = *state_->as_leader();
  const Index flushed = state_->log.durable();
  const Index known = std::max(state_->commit, leader.announced);
  ensure(known <= state_->log.last().index, "a leader never truncates its own log (I-103)");
  if (flushed <= known) {
    return;
  }
  for (const Progress& peer : leader.peers) {
    if (peer.awaited <= known || !may_announce_to(peer.id())) {
      continue;
    }
    ensure(state_->log.term_at(flushed) == state_->term(), "only an entry of the current term is announced (R-310)");
    leader.announced = flushed;
    if (state_->electorate.incoming().are_quorum(state_->self(), peer.id())) {
      outbox_->send(peer.id(), LeaderFlushed{.term = state_->term(), .index = flushed});
    } else {
      outbox_->send(peer.id(),
                    VoterFlushed{.term = state_->term(), .index = flushed, .incarnation = state_->incarnation()});
    }
  }
}

// ---- On a follower.

// A follower does not count if it may have lost data (see Doubt), or if a snapshot is about to replace its log.
bool EarlyCommit::is_sound() const {
  return !doubt_->is_active() && !incoming_->is_installing() && state_->is_voter_in(state_->configuration());
}

FlushExchange& EarlyCommit::exchange_with(NodeId peer) {
  ensure(state_->electorate.contains(peer), "only voters exchange acknowledgements");
  std::vector<FlushExchange>& exchanges = state_->as_follower()->exchanges;
  std::erase_if(exchanges, [this](const FlushExchange& each) { return !state_->electorate.contains(each.peer); });
  const auto found = std::ranges::find(exchanges, peer, &FlushExchange::peer);
  return found != exchanges.end() ? *found : exchanges.emplace_back(FlushExchange{.peer = peer});
}

void EarlyCommit::on_mark(NodeId from, const CommitMark& mark) {
  const bool is_from_leader = mark.term == state_->term() && from == state_->leader();
  if (is_from_leader && mark.waiter != state_->self() && state_->electorate.contains(mark.waiter)) {
    FlushExchange& exchange = exchange_with(mark.waiter);
    // The waiter needs no acknowledgement of the entries before its first mark, unless the mark has come late.
    if (exchange.told == exchange.marked && state_->as_follower()->acknowledged < mark.index) {
      exchange.told = std::max(exchange.told, state_->as_follower()->acknowledged);
    }
    exchange.marked = std::max(exchange.marked, mark.index);
    acknowledge_marked();
  }
}

// An acknowledgement never exceeds the mark. If this server loses the entry, the leader then knows how far it has to
// catch up before its doubt may end.
void EarlyCommit::acknowledge_marked() {
  Follower& follower = *state_->as_follower();
  for (FlushExchange& exchange : follower.exchanges) {
    if (const Index index = std::min(follower.acknowledged, exchange.marked); index > exchange.told && is_sound()) {
      exchange.told = index;
      outbox_->send(exchange.peer,
                    VoterFlushed{.term = state_->term(), .index = index, .incarnation = state_->incarnation()});
    }
  }
}

// These messages use other connections than the entries, so they may arrive before them, and have to be remembered.
bool EarlyCommit::note_flush(NodeId from, const VoterFlushed& flushed) {
  ensure(flushed.term <= state_->term(), "a newer term is adopted before its message is handled");
  Follower* const follower = state_->as_follower();
  if (follower == nullptr || flushed.term != state_->term()) {
    return false;
  }
  if (from == follower->leader) {
    follower->leader_flushed = std::max(follower->leader_flushed, flushed.index);
  } else if (state_->electorate.contains(from)) {
    FlushExchange& exchange = exchange_with(from);
    const bool is_same = std::exchange(exchange.incarnation, flushed.incarnation) == flushed.incarnation;
    exchange.flushed = is_same ? std::max(exchange.flushed, flushed.index) : flushed.index;
  }
  return true;
}

void EarlyCommit::forget_flush(NodeId peer) {
  if (Follower* const follower = state_->as_follower()) {
    std::erase_if(follower->exchanges, [peer](const FlushExchange& each) { return each.peer == peer; });
  }
}

Index EarlyCommit::committable() const {
  const Follower& follower = *state_->as_follower();
  const Index held = std::min({follower.leader_flushed, follower.verified, state_->log.durable()});
  // The announcement says nothing about a configuration that follows it.
  if (held <= state_->commit || held < state_->configurations.effective_id().index || !is_sound()) {
    return Index{};
  }
  const auto reached = state_->electorate.quorum_value<Index>([&](NodeId voter) {
    if (voter == state_->self() || voter == follower.leader) {
      return held;
    }
    const auto exchange = std::ranges::find(follower.exchanges, voter, &FlushExchange::peer);
    const bool counts = exchange != follower.exchanges.end() && state_->has_member(voter, exchange->incarnation);
    return counts ? std::min(held, exchange->flushed) : Index{};
  });
  return reached > state_->commit ? reached : Index{};
}

}  // namespace quorate::raft
