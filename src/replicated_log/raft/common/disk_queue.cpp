#include "replicated_log/raft/common/disk_queue.hpp"

#include <algorithm>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::raft {

void DiskQueue::save(HardState hard_state) {
  ensure(hard_state.term >= state_->term(), "the term never decreases (R-201)");
  state_->hard_state = hard_state;
  hard_state_changed_ = true;
}

std::int64_t DiskQueue::wait_us() const {
  return pending_.empty() ? 0 : elapsed_us(pending_.front().since, state_->now);
}

void DiskQueue::restart_wait() {
  if (!pending_.empty()) {
    pending_.front().since = state_->now;
  }
}

void DiskQueue::take_write(Output& into) {
  if (std::exchange(hard_state_changed_, false)) {
    into.hard_state = state_->hard_state;
  }
  into.append = state_->log.take_unpersisted();
  into.token = PersistToken{++last_token_};
  pending_.push_back(PendingWrite{
      .token = *into.token, .last = state_->log.last().index, .term = state_->term(), .since = state_->now});
}

std::optional<std::int64_t> DiskQueue::confirm(PersistToken token) {
  ensure(token <= PersistToken{last_token_}, "the disk confirms only what it was given (R-106)");
  auto write = pending_.begin();
  for (; write != pending_.end() && write->token <= token; ++write) {
    state_->log.persisted(write->last);
    durable_term_ = std::max(durable_term_, write->term);
  }
  const std::optional<std::int64_t> waited_us = write == pending_.begin() ? std::nullopt : std::optional(wait_us());
  pending_.erase(pending_.begin(), write);
  restart_wait();  // A disk that completes writes is not stalled, however many more are waiting.
  return waited_us;
}

void DiskQueue::forget_entries_after(Index last) {
  ensure(last == state_->log.last().index, "the log has already been truncated to this index");
  for (PendingWrite& write : pending_) {
    write.last = std::min(write.last, last);
  }
}

void DiskQueue::take_reads(Output& into) {
  ensure(into.log_reads.empty() && into.snapshot_reads.empty(), "the output starts empty");
  into.log_reads.swap(log_reads_);
  into.snapshot_reads.swap(snapshot_reads_);
}

}  // namespace quorate::raft
