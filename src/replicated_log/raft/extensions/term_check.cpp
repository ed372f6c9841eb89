#include "replicated_log/raft/extensions/term_check.hpp"

#include <algorithm>

#include "support/base/ensure.hpp"

namespace quorate::raft {

// A server in doubt may have forgotten a later term, and so may another incarnation.
bool TermCheck::could_vote() const {
  return !doubt_->is_active() && state_->is_voter_in(state_->configuration());
}

TermCheck::Tally TermCheck::ask(std::uint64_t attempt) {
  const NodeId leader = state_->leader();
  ensure(leader != NodeId{} && leader != state_->self(), "only a follower with a leader asks for a read index (R-705)");
  if (!state_->config.has_term_check) {
    outbox_->send(leader, ReadRequest{.term = state_->term(), .attempt = attempt});
    return {};
  }
  const VoterSet& voters = state_->electorate.incoming();
  Tally tally{.voters = voters.bit_of(state_->self()) | voters.bit_of(leader)};
  tally.has_quorum = voters.is_quorum(tally.voters);
  if (could_vote() && !is_joint(state_->configuration()) && (tally.has_quorum || state_->link_to(leader).is_slow)) {
    tally.configuration = state_->configurations.effective_id();
  }
  const TermQuery query{.term = state_->term(), .attempt = attempt, .configuration = tally.configuration};
  outbox_->send(leader, query);
  for (const NodeId voter : voters.ids()) {
    const bool is_missing = (tally.voters & voters.bit_of(voter)) == 0 && voters.has_weight(voter);
    if (tally.configuration && !tally.has_quorum && is_missing) {
      outbox_->send(voter, query);
    }
  }
  return tally;
}

void TermCheck::count(Tally& tally, NodeId from, const TermAnswer& answer) const {
  ensure(state_->role() == Role::follower, "a read is abandoned when the role changes (R-214)");
  if (answer.term != state_->term() || !tally.configuration) {
    return;
  }
  if (from == state_->leader()) {
    // A leader that has stepped down or restarted answers as a mere voter, without an index.
    tally.of_leader = answer.index != Index{} ? answer : tally.of_leader;
  } else if (tally.configuration == state_->configurations.effective_id() &&
             state_->has_member(from, answer.incarnation)) {
    tally.voters |= state_->electorate.incoming().bit_of(from);
    tally.has_quorum = state_->electorate.incoming().is_quorum(tally.voters);
  }
}

// With EarlyCommit, the index can be above the leader's commit index. If that leader were deposed, the next one's log
// might never reach it.
std::optional<Index> TermCheck::result(const Tally& tally) const {
  const bool is_confirmed = tally.has_quorum && tally.of_leader;
  if (is_confirmed && tally.of_leader->index <= std::max(tally.of_leader->commit, state_->commit)) {
    return tally.of_leader->index;
  }
  return std::nullopt;
}

void TermCheck::answer_as_voter(NodeId from, const TermQuery& query) {
  ensure(query.term <= state_->term(), "a newer term is adopted before its message is handled");
  if (query.term == state_->term() && could_vote()) {
    outbox_->send(from,
                  TermAnswer{.term = state_->term(), .attempt = query.attempt, .incarnation = state_->incarnation()});
  }
}

bool TermCheck::answer_as_leader(NodeId from, const TermQuery& query, Index index) {
  ensure(query.term == state_->term() && index >= state_->commit, "a read index covers all that is committed (R-702)");
  if (!state_->is_settled_leader() || query.configuration != state_->configurations.effective_id()) {
    return false;
  }
  outbox_->send(from, TermAnswer{.term = state_->term(),
                                 .attempt = query.attempt,
                                 .incarnation = state_->incarnation(),
                                 .index = index,
                                 .commit = state_->commit});
  return state_->electorate.incoming().are_quorum(state_->self(), from);
}

}  // namespace quorate::raft
