#include "replicated_log/raft/basic/append_receiver.hpp"

#include <algorithm>
#include <optional>

#include "support/base/ensure.hpp"

namespace quorate::raft {

// Figure 2, AppendEntries RPC, receiver implementation.
Result<void> AppendReceiver::on_append(NodeId from, const AppendRequest& request) {
  // "1. Reply false if term < currentTerm." The reply's term tells the old leader that it has been deposed.
  if (request.term < state_->term()) {
    outbox_->send(from, AppendReply{.term = state_->term(), .is_accepted = false, .hint = {}});
    return {};
  }
  ensure(request.term == state_->term(), "a newer term is adopted before its message is handled");
  if (!is_well_formed(request)) {
    return failure(ErrorCode::invalid, "a peer's append does not hold together (R-301)");
  }
  if (Result<void> followed = roles_->follow(from); !followed) {
    return followed;
  }
  // Drop the append if the log is about to be replaced or uses too much memory. The leader will send it again.
  if (incoming_->is_installing() || apply_queue_->has_backlog()) {
    return {};
  }
  if (const std::optional<Index> index = follower_log_->find_lost_commit(request)) {
    return follower_log_->lost_commit_error(*index);
  }
  return take_entries(request);
}

Result<void> AppendReceiver::take_entries(const AppendRequest& request) {
  Follower& follower = *state_->as_follower();
  const bool wants_reply = request.sequence != 0;
  const Index last = request.entries.empty() ? request.previous.index : request.entries.back().index;
  // Every leader has the committed entries, so they need no comparison. They may also have left the memory.
  const bool starts_in_committed = request.previous.index < state_->commit;
  if (starts_in_committed && last <= state_->commit) {
    follower.verified = std::max(follower.verified, state_->commit);
    doubt_->end_if_caught_up();
    if (wants_reply || acknowledgeable() > follower.acknowledged) {
      acknowledge();
    }
    return {};
  }
  // "2. Reply false if log doesn't contain an entry at prevLogIndex whose term matches prevLogTerm."
  if (!starts_in_committed && !state_->log.holds(request.previous)) {
    reject(request);
    return {};
  }
  // Steps 3 and 4 are in FollowerLog::merge(). They delete conflicting entries, and append the new ones.
  const Entries added = follower_log_->new_part_of(request.entries);
  if (!added.empty() && (added.front().index <= follower.verified || follower_log_->goes_back_in_time(added.front()))) {
    return failure(ErrorCode::invalid, "a leader's entry contradicts what it has sent before (I-103, R-709)");
  }
  if (Result<void> merged = follower_log_->merge(added); !merged) {
    return merged;
  }
  ensure(last <= state_->log.last().index, "the message's entries are in the log now (R-105)");
  follower.verified = std::max(follower.verified, last);
  // "5. If leaderCommit > commitIndex, set commitIndex = min(leaderCommit, index of last new entry)." The log may go on
  // with entries of another leader, which this message says nothing about.
  follower_log_->commit_up_to(std::min(request.commit, last));
  doubt_->end_if_caught_up();
  commit_early();
  // If entries are still being written, on_persisted() acknowledges them.
  if (follower.verified <= state_->log.durable() && (wants_reply || follower.verified > follower.acknowledged)) {
    acknowledge();
  }
  return {};
}

// The hint is the newest entry of this log that could still match the leader's. It lets the leader skip whole terms,
// instead of going back one entry for each rejection.
void AppendReceiver::reject(const AppendRequest& request) {
  ensure(request.term == state_->term(), "a rejection with a hint answers an append of the current term");
  if (request.sequence != 0) {
    outbox_->send(state_->leader(), AppendReply{.term = state_->term(),
                                                .is_accepted = false,
                                                .sequence = request.sequence,
                                                .hint = state_->log.newest_up_to(request.previous)});
  }
}

// The leader counts an acknowledgement toward a commit, so it may cover only entries that are known to be the leader's,
// and that would survive a crash.
Index AppendReceiver::acknowledgeable() const {
  const Follower& follower = *state_->as_follower();
  ensure(follower.verified <= state_->log.last().index, "only entries of this log are verified (R-105)");
  return std::min(follower.verified, state_->log.durable());
}

void AppendReceiver::acknowledge() {
  Follower& follower = *state_->as_follower();
  ensure(follower.leader != NodeId{}, "a follower knows its leader before it acknowledges");
  follower.acknowledged = acknowledgeable();
  outbox_->send(follower.leader,
                AppendReply{.term = state_->term(), .is_accepted = true, .match = follower.acknowledged, .hint = {}});
  early_commit_->acknowledge_marked();
}

void AppendReceiver::on_persisted() {
  ensure(state_->role() == Role::follower, "only a follower acknowledges");
  Follower& follower = *state_->as_follower();
  commit_early();
  if (follower.unanswered_round && disk_->is_term_durable()) {
    outbox_->send(follower.leader, HeartbeatReply{.term = state_->term(), .round = *follower.unanswered_round});
    follower.unanswered_round.reset();
  }
  if (follower.leader != NodeId{} && acknowledgeable() > follower.acknowledged) {
    acknowledge();
  }
}

// A heartbeat has no prevLogIndex to check. Its commit index is safe to use all the same, because the leader caps that
// index at what this follower has acknowledged in this term.
Result<void> AppendReceiver::on_heartbeat(NodeId from, const Heartbeat& heartbeat) {
  if (heartbeat.term < state_->term()) {
    outbox_->send(from, HeartbeatReply{.term = state_->term(), .round = 0});
    return {};
  }
  ensure(heartbeat.term == state_->term(), "a newer term is adopted before its message is handled");
  if (heartbeat.commit > state_->log.last().index && !doubt_->is_repairing()) {
    return failure(ErrorCode::invalid, "a leader's heartbeat commits entries that this server never had (R-303)");
  }
  if (Result<void> followed = roles_->follow(from); !followed) {
    return followed;
  }
  Follower& follower = *state_->as_follower();
  // Ignore the heartbeat's commit index during a repair. A damaged log may lack entries that this server acknowledged,
  // or have older ones at the same indexes. Only an append, which checks the previous entry, can commit safely.
  if (!incoming_->is_installing() && !doubt_->is_repairing()) {
    follower_log_->commit_up_to(heartbeat.commit);
    follower.verified = std::max(follower.verified, heartbeat.commit);
  }
  if (disk_->is_term_durable()) {
    outbox_->send(from, HeartbeatReply{.term = state_->term(), .round = heartbeat.round});
  } else {
    // The reply must wait until the term is on disk. Keep only the newest round, so that replies do not pile up.
    follower.unanswered_round = heartbeat.round;
  }
  return {};
}

void AppendReceiver::on_flushed(NodeId from, const VoterFlushed& flushed) {
  if (early_commit_->note_flush(from, flushed)) {
    commit_early();
  }
}

void AppendReceiver::commit_early() {
  if (const Index index = early_commit_->committable(); index != Index{}) {
    follower_log_->commit_up_to(index);
  }
}

}  // namespace quorate::raft
