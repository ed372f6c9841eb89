#include "raft/extensions/early_commit.hpp"

#include <algorithm>

#include "base/ensure.hpp"

namespace quorate::raft {

void EarlyCommit::await_commit(NodeId peer) {
  ensure(peer != state_->self(), "the waiting server is a peer");
  if (Progress* progress = state_->find_peer(peer)) {
    progress->awaited = state_->log.last().index;
  }
}

// An announcement is safe only if this leader and any one voter can commit every uncommitted entry by the ordinary
// rule. So those entries must be of the current term, and the three voters must not be changing. Leases must be off,
// because a lease read uses the leader's commit index, and could miss a write that a follower has committed early.
bool EarlyCommit::may_announce() const {
  ensure(state_->role() == Role::leader, "only a leader announces its flush");
  const bool is_own_term = state_->has_committed_in_term();
  const bool is_settled = state_->is_configuration_committed() && !is_joint(state_->configuration());
  const bool is_one_of_three = state_->electorate.incoming().size() == 3 && state_->electorate.contains(state_->self());
  return is_own_term && is_settled && is_one_of_three && !state_->config.has_leases;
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
    if (peer.awaited > known && state_->electorate.contains(peer.id()) && may_announce()) {
      ensure(state_->log.term_at(flushed) == state_->term(), "only an entry of the current term is announced (R-310)");
      leader.announced = flushed;
      outbox_->send(peer.id(), LeaderFlushed{.term = state_->term(), .index = flushed});
    }
  }
}

// The announcement uses another connection than the entries, so it may arrive before them, and has to be remembered.
bool EarlyCommit::note_flush(NodeId from, const LeaderFlushed& flushed) {
  ensure(flushed.term <= state_->term(), "a newer term is adopted before its message is handled");
  Follower* const follower = state_->as_follower();
  if (follower == nullptr || flushed.term != state_->term() || follower->leader != from) {
    return false;
  }
  follower->leader_flushed = std::max(follower->leader_flushed, flushed.index);
  return true;
}

// A follower does not commit early if it may have lost data (see Doubt), or if a snapshot is about to replace its log.
Index EarlyCommit::committable() const {
  const Follower& follower = *state_->as_follower();
  const Index held = std::min({follower.leader_flushed, follower.verified, state_->log.durable()});
  if (held <= state_->commit || doubt_->is_active() || incoming_->is_installing()) {
    return Index{};
  }
  return state_->is_voter_in(state_->configurations.at(held).configuration) ? held : Index{};
}

}  // namespace quorate::raft
