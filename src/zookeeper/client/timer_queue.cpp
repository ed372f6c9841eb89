#include "zookeeper/client/timer_queue.hpp"

#include <utility>
#include <vector>

namespace quorate::client {

void TimerQueue::add(Registration key, MonoTime when, bool needs_connection, Task task) {
  timers_.emplace(key, Timer{.when = when, .needs_connection = needs_connection, .task = std::move(task)});
  schedule_.emplace(when, key.serial, key);
}

void TimerQueue::cancel(Registration key) {
  // The task is destroyed last, because the destructors of its captures may cancel other timers.
  if (const auto node = timers_.extract(key)) {
    const Slot slot{node.mapped().when, key.serial, key};
    schedule_.erase(slot);
    parked_.erase(slot);
  }
}

void TimerQueue::cancel_owner(std::uint64_t owner) {
  for (const Registration key : registrations_of(timers_, owner)) {
    cancel(key);
  }
}

void TimerQueue::run_due(MonoTime now, bool has_connection) {
  std::vector<Slot> due;
  while (!schedule_.empty() && next() <= now) {
    due.push_back(schedule_.extract(schedule_.begin()).value());
  }
  for (const Slot& slot : due) {
    const auto timer = timers_.find(std::get<2>(slot));
    if (timer == timers_.end()) {
      continue;
    }
    if (timer->second.needs_connection && !has_connection) {
      parked_.insert(slot);
    } else if (const auto node = timers_.extract(timer); node.mapped().task) {
      node.mapped().task();
    }
  }
}

void TimerQueue::release_parked() {
  schedule_.merge(parked_);
}

}  // namespace quorate::client
