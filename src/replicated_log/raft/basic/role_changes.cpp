#include "replicated_log/raft/basic/role_changes.hpp"

#include "support/base/ensure.hpp"

namespace quorate::raft {

// Figure 2, rules for all servers: "If RPC request or response contains term T > currentTerm: set currentTerm = T,
// convert to follower." Core::step() applies that rule to every message.
void RoleChanges::become_follower(Term term, NodeId leader) {
  ensure(term >= state_->term(), "the term never decreases (R-201)");
  ensure(leader != state_->self(), "a server does not follow itself");
  // A follower keeps its deadline. Otherwise a candidate that cannot win could delay the servers that can, by raising
  // the term again and again.
  const Follower* const before = state_->as_follower();
  const MonoTime deadline = before != nullptr ? before->deadline : timer_->draw_deadline();
  has_changed_ = has_changed_ || before == nullptr;
  leave_role();
  if (term > state_->term()) {
    disk_->save(HardState{.term = term, .vote = NodeId{}});
  }
  state_->role_state = Follower{.leader = leader, .deadline = deadline};
}

// Figure 2, rules for candidates: "On conversion to candidate, start election: increment currentTerm, vote for self,
// reset election timer." Election::campaign() then sends the vote requests.
void RoleChanges::become_candidate(bool is_pre, bool is_transfer) {
  ensure(state_->role() != Role::leader, "a leader does not campaign");
  has_changed_ = has_changed_ || state_->role() != Role::candidate;
  leave_role();
  Candidate candidate{.is_pre = is_pre,
                      .is_transfer = is_transfer,
                      .campaign = state_->next_request_id(),
                      .since = state_->now,
                      .deadline = timer_->draw_deadline(),
                      .answers = {}};
  if (is_pre) {
    candidate.answers.emplace_back(state_->self(), true);
  } else {
    // The vote for itself is counted when it is on disk, in Election::on_persisted().
    disk_->save(HardState{.term = next(state_->term()), .vote = state_->self()});
    extensions_->incoming->discard();  // The next leader will send its own snapshot.
  }
  state_->role_state = std::move(candidate);
}

// Figure 2, rules for leaders: "Upon election: send initial empty AppendEntries RPCs to each server." This leader sends
// a no-op entry instead. It may commit the entries of earlier terms only together with one of its own, and the no-op
// makes that happen without waiting for a client (Raft paper, section 8).
void RoleChanges::become_leader() {
  ensure(state_->role() == Role::candidate, "only a candidate becomes the leader");
  ensure(state_->hard_state.vote == state_->self(), "a leader has voted for itself");
  timer_->on_campaign_won();
  extensions_->doubt->end();  // A leader's log is authoritative, so it counts as complete.
  extensions_->repair->end_fetch();
  extensions_->repair_source->abandon();
  extensions_->proposals->begin();
  extensions_->health->begin(state_->as_candidate()->flush_us);
  has_changed_ = true;
  state_->role_state = Leader{.since = state_->now,
                              .term_start = next(state_->log.last().index),
                              .peers = {},
                              .next_heartbeat = after_us(state_->now, state_->timing().heartbeat_us)};
  state_->update_peers();  // This comes first, so that nextIndex points at the no-op.
  state_->append(EntryKind::noop, {&noop_payload_, 1}, state_->newest_time);
}

// Fails all pending requests that depend on the old role. The log stays as it is, so the next leader may still commit
// the entries that this server has proposed.
void RoleChanges::leave_role() {
  extensions_->reads->abandon();
  extensions_->members->abandon();
  extensions_->transfer->abandon();
  extensions_->proposals->end();
}

// Figure 2, rules for candidates: "If AppendEntries RPC received from new leader: convert to follower." For a follower,
// such a message restarts the election timeout.
Result<void> RoleChanges::follow(NodeId leader) {
  // Two leaders in one term would be a bug, and the assertion below stops the process for it. A non-member must not be
  // able to trigger that assertion, so its claim is only rejected.
  const bool is_second = state_->leader() != NodeId{} && state_->leader() != leader;
  if (is_second && find_member(state_->configuration(), leader) == nullptr) {
    return failure(ErrorCode::invalid, "a non-member claims to lead a term that already has a leader");
  }
  ensure(!is_second, "at most one server leads in a term (R-215)");
  if (state_->role() == Role::candidate) {
    become_follower(state_->term(), leader);
  }
  const bool is_new_leader = std::exchange(state_->as_follower()->leader, leader) != leader;
  timer_->on_leader_heard(leader);

  // The leader will now repair this log, so stop fetching from a peer. Discard a partly fetched snapshot, because the
  // leader's file may differ from the peer's.
  if (extensions_->repair->fetch()) {
    extensions_->incoming->discard();
    extensions_->repair->end_fetch();
  }
  extensions_->doubt->on_leader_heard(is_new_leader);
  return {};
}

void RoleChanges::take_change(Output& into) {
  if (std::exchange(has_changed_, false)) {
    into.role = state_->role();
  }
}

}  // namespace quorate::raft
