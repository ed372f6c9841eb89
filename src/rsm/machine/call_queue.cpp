#include "rsm/machine/call_queue.hpp"

#include <algorithm>
#include <utility>

namespace quorate::rsm {

Result<bool> CallQueue::push(Call&& call) {
  const std::scoped_lock lock(mutex_);
  if (closed_) {
    return error(Code::refused, *closed_);
  }
  if (calls_.size() >= calls_max || bytes_ + call.bytes.size() > queued_bytes_max) {
    return error(Code::refused, "too many calls are waiting at this member");
  }
  bytes_ += call.bytes.size();
  calls_.push_back(std::move(call));
  return calls_.size() == 1;
}

void CallQueue::take_while(const std::function<bool(Call&)>& take) {
  const std::scoped_lock lock(mutex_);
  while (!calls_.empty()) {
    const std::size_t bytes = calls_.front().bytes.size();
    if (!take(calls_.front())) {
      return;
    }
    bytes_ -= bytes;
    calls_.pop_front();
  }
}

void CallQueue::expire(MonoTime now, const char* reason) {
  std::vector<Call> expired;
  {
    const std::scoped_lock lock(mutex_);
    const auto is_early = [now](const Call& call) { return now < call.deadline; };
    if (std::ranges::all_of(calls_, is_early)) {
      return;
    }
    // Clang does not compile the std::stable_partition of libstdc++ 12 without a warning.
    for (Call& call : std::exchange(calls_, {})) {
      if (is_early(call)) {
        calls_.push_back(std::move(call));
      } else {
        bytes_ -= call.bytes.size();
        expired.push_back(std::move(call));
      }
    }
  }
  for (Call& call : expired) {
    call.fail({Code::refused, reason});
  }
}

void CallQueue::close(const std::string& reason) {
  std::deque<Call> left;
  {
    const std::scoped_lock lock(mutex_);
    closed_ = reason;
    left.swap(calls_);
    bytes_ = 0;
  }
  for (Call& call : left) {
    call.fail({Code::refused, reason});
  }
}

bool CallQueue::empty() const {
  const std::scoped_lock lock(mutex_);
  return calls_.empty();
}

}  // namespace quorate::rsm
