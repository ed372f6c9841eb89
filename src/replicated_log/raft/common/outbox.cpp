#include "replicated_log/raft/common/outbox.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::raft {

void Outbox::send(NodeId to, Message message) {
  ensure(to != state_->self(), "a server sends no message to itself");
  // A pre-vote carries a term that this server has not adopted, so it has nothing to wait for.
  const bool may_leave = disk_->is_term_durable() || term_of(message) > state_->term();
  std::vector<Envelope>& queue = may_leave ? immediate_ : deferred_;
  queue.emplace_back(to, std::move(message));
}

void Outbox::send_durable(NodeId to, Message message) {
  ensure(to != state_->self(), "a server sends no message to itself");
  std::vector<Envelope>& queue = disk_->is_all_durable() ? immediate_ : deferred_;
  queue.emplace_back(to, std::move(message));
}

void Outbox::take_with_write(Output& into) {
  if (disk_->is_all_durable()) {
    // The disk has caught up since these messages were deferred.
    std::ranges::move(deferred_, std::back_inserter(immediate_));
    deferred_.clear();
  } else if (disk_->has_unwritten() || !deferred_.empty()) {
    disk_->take_write(into);
  }
  into.send.swap(immediate_);
  into.send_after_sync.swap(deferred_);
  ensure(into.send_after_sync.empty() || into.token.has_value(), "a deferred message has a write to wait for");
}

}  // namespace quorate::raft
