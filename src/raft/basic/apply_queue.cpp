#include "raft/basic/apply_queue.hpp"

#include <optional>

#include "base/ensure.hpp"

namespace quorate::raft {

void ApplyQueue::restore() {
  ensure(state_->applied == state_->log.start().index, "the state machine starts at its snapshot");
  handed_out_ = state_->applied;
  restored_bytes_ = state_->log.bytes();
}

void ApplyQueue::skip_to(Index snapshot) {
  ensure(snapshot > handed_out_, "the applied index never decreases");
  handed_out_ = snapshot;
  state_->applied = snapshot;
}

void ApplyQueue::take_entries(Output& into) {
  if (has_entries()) {
    state_->log.rows(next(handed_out_), applicable(), into.apply);
    ensure(into.apply.front().front().index == next(handed_out_), "each index is applied once, in order (R-312)");
    handed_out_ = applicable();
  }
  ensure(state_->applied <= handed_out_, "the host applies only entries that it was given (I-110)");
  ensure(handed_out_ <= state_->commit, "only committed entries go to the state machine (I-110)");
  ensure(handed_out_ <= state_->log.durable(), "only durable entries go to the state machine (R-313)");
}

// A bounded tail of applied entries stays in memory, so that a follower which lags a little needs no read of the disk.
void ApplyQueue::applied(Index index) {
  ensure(index >= state_->applied, "the applied index never decreases");
  ensure(index <= handed_out_, "the state machine applies only what it was given");
  state_->applied = index;
  Log& log = state_->log;
  const Limits& limits = state_->limits();
  const std::size_t unapplied = raw(log.last().index) - raw(index);
  while (log.first() <= index &&
         (log.size() - unapplied > limits.tail_entries_max || log.bytes() > limits.tail_bytes_max)) {
    log.release(log.first());
  }
  restored_bytes_ = std::min(restored_bytes_, log.bytes());
}

void ApplyQueue::compacted(LogId point) {
  ensure(point.index <= state_->applied, "a snapshot covers only applied entries (R-604)");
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
