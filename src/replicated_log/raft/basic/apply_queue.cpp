#include "replicated_log/raft/basic/apply_queue.hpp"

#include <algorithm>
#include <optional>

#include "support/base/ensure.hpp"

namespace quorate::raft {

void ApplyQueue::restore() {
  ensure(state_->applied == state_->log.start().index, "the state machine starts at its snapshot");
  handed_out_ = state_->applied;
  restored_bytes_ = state_->log.bytes();
}

void ApplyQueue::skip_to(Index snapshot) {
  ensure(snapshot > handed_out_, "the applied index never decreases");
  handed_out_ = snapshot;
  ahead_bytes_ = 0;
  state_->applied = snapshot;
}

// Returns whether the next entry may be handed out although it is not on this server's disk. A configuration never may:
// applying it makes the host change files, such as those that say who the members are.
bool ApplyQueue::may_run_ahead() const {
  if (!is_ahead_allowed_) {
    return false;
  }
  const Entry& entry = state_->log.at(next(handed_out_));
  return entry.kind != EntryKind::configuration &&
         ahead_bytes_ + Log::bytes_of(entry) <= state_->limits().ahead_bytes_max;
}

void ApplyQueue::take_entries(Output& into) {
  if (has_entries()) {
    const Index first = next(handed_out_);
    handed_out_ = std::max(handed_out_, std::min(state_->commit, state_->log.durable()));
    while (handed_out_ < state_->commit && may_run_ahead()) {
      handed_out_ = next(handed_out_);
      ahead_bytes_ += Log::bytes_of(state_->log.at(handed_out_));
    }
    state_->log.rows(first, handed_out_, into.apply);
    ensure(into.apply.front().front().index == first, "each index is applied once, in order (R-312)");
  }
  ensure(state_->applied <= handed_out_, "the host applies only entries that it was given (I-110)");
  ensure(handed_out_ <= state_->commit, "only committed entries go to the state machine (I-110)");
}

void ApplyQueue::applied(Index index) {
  ensure(index >= state_->applied, "the applied index never decreases");
  ensure(index <= handed_out_, "the state machine applies only what it was given");
  state_->applied = index;
  release_applied();
}

void ApplyQueue::on_persisted(Index before) {
  if (handed_out_ <= before) {
    return;
  }
  const Log& log = state_->log;
  if (handed_out_ <= log.durable()) {
    ahead_bytes_ = 0;
  } else {
    for (Index index = next(before); index <= log.durable(); index = next(index)) {
      ahead_bytes_ -= Log::bytes_of(log.at(index));
    }
  }
  release_applied();
}

// An entry stays in memory until it is both applied and durable. A bounded tail stays longer, so that a follower which
// lags a little needs no read of the disk.
void ApplyQueue::release_applied() {
  Log& log = state_->log;
  const Limits& limits = state_->limits();
  const Index done = std::min(state_->applied, log.durable());
  const std::size_t needed = raw(log.last().index) - raw(done);
  while (log.first() <= done &&
         (log.size() - needed > limits.tail_entries_max || log.bytes() > limits.tail_bytes_max)) {
    log.release(log.first());
  }
  restored_bytes_ = std::min(restored_bytes_, log.bytes());
}

void ApplyQueue::compacted(LogId point) {
  ensure(point.index <= state_->applied, "a snapshot covers only applied entries (R-604)");
  ensure(point.index <= state_->log.durable(), "a snapshot on disk is never ahead of the log on disk (R-313)");
  const std::optional<Term> term = state_->log.term_at(point.index);
  ensure(!term || *term == point.term, "a snapshot ends at an entry of this log");
  if (point.index > state_->log.start().index) {
    state_->log.release(point.index);
  }
  state_->configurations.compact(point.index);
}

// The other servers can commit without this one, so a slow state machine would let the log in memory grow without bound
// . A backlog is reported only while committed entries wait to be applied, so applying them always ends it.
// Entries that were loaded at startup do not count, because a restarted server may be needed for a quorum at once.
bool ApplyQueue::has_backlog() const {
  return state_->applied < state_->commit && state_->log.bytes() > restored_bytes_ + state_->limits().backlog_bytes_max;
}

}  // namespace quorate::raft
