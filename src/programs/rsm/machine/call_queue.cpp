#include "programs/rsm/machine/call_queue.hpp"

#include <algorithm>
#include <exception>
#include <utility>

namespace quorate::rsm {

namespace {

CallQueue::Lane lane_of(Call::Kind kind) {
  switch (kind) {
    case Call::Kind::write:
    case Call::Kind::set_members:
      return CallQueue::Lane::writes;
    case Call::Kind::read:
      return CallQueue::Lane::reads;
    case Call::Kind::local_read:
      return CallQueue::Lane::local_reads;
    case Call::Kind::transfer:
    case Call::Kind::snapshot:
      break;
  }
  return CallQueue::Lane::requests;
}

}  // namespace

Result<bool> CallQueue::push(Call&& call) {
  const std::scoped_lock lock(mutex_);
  if (closed_) {
    return error(Code::refused, *closed_);
  }
  std::deque<Call>& calls = lanes_[std::to_underlying(lane_of(call.kind))];
  if (calls.size() >= calls_max ||
      (bytes_ > 0 && !call.bytes.empty() && bytes_ + call.bytes.size() > queued_bytes_max_)) {
    return error(Code::refused, "too many calls are waiting at this member");
  }
  bytes_ += call.bytes.size();
  calls.push_back(std::move(call));
  return calls.size() == 1;
}

void CallQueue::take_while(Lane lane, const std::function<bool(Call&)>& take) {
  const std::scoped_lock lock(mutex_);
  for (std::deque<Call>& calls = lanes_[std::to_underlying(lane)]; !calls.empty(); calls.pop_front()) {
    const std::size_t bytes = calls.front().bytes.size();
    if (!take(calls.front())) {
      return;
    }
    bytes_ -= bytes;
  }
}

std::vector<Call> CallQueue::remove_if(const std::function<bool(const Call&)>& is_removed) {
  std::vector<Call> removed;
  const std::scoped_lock lock(mutex_);
  for (std::deque<Call>& calls : lanes_) {
    if (std::ranges::none_of(calls, is_removed)) {
      continue;
    }
    for (Call& call : std::exchange(calls, {})) {
      if (is_removed(call)) {
        bytes_ -= call.bytes.size();
        removed.push_back(std::move(call));
      } else {
        calls.push_back(std::move(call));
      }
    }
  }
  return removed;
}

std::vector<Call> CallQueue::take_expired(MonoTime now) {
  return remove_if([now](const Call& call) { return now >= call.deadline; });
}

void CallQueue::expire(MonoTime now, const std::function<std::string()>& reason) {
  std::vector<Call> expired = take_expired(now);
  const std::string why = expired.empty() ? std::string() : reason();
  std::exception_ptr thrown;
  for (Call& call : expired) {
    try {
      call.fail({Code::refused, why});
    } catch (...) {
      thrown = std::current_exception();
    }
  }
  if (thrown) {
    std::rethrow_exception(thrown);
  }
}

bool CallQueue::withdraw(const void* owner) {
  return !remove_if([owner](const Call& call) { return call.owner == owner; }).empty();
}

void CallQueue::close(const std::string& reason) {
  {
    const std::scoped_lock lock(mutex_);
    closed_ = reason;
  }
  expire(MonoTime{INT64_MAX}, [&reason] { return reason; });
}

bool CallQueue::has_writes() const {
  const std::scoped_lock lock(mutex_);
  return !lanes_[std::to_underlying(Lane::writes)].empty();
}

bool CallQueue::empty() const {
  const std::scoped_lock lock(mutex_);
  return std::ranges::all_of(lanes_, [](const std::deque<Call>& calls) { return calls.empty(); });
}

}  // namespace quorate::rsm
