#pragma once

// Runs events in simulated time, on one thread. They are ordered by time, and then by when they were scheduled (F-001),
// so their order never depends on the real machine.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "simulation/sim/kernel/action.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

class Scheduler {
 public:
  [[nodiscard]] MonoTime now() const { return now_; }
  // Schedules `call` for `when`, which must not be in the past. Events with equal times run in FIFO order.
  template <class Call>
  void at(MonoTime when, Call&& call) {
    const std::uint32_t slot = take_slot();
    actions_[slot].set(std::forward<Call>(call));
    enqueue(when, slot);
  }
  template <class Call>
  void after(std::int64_t microseconds, Call&& call) {
    at(after_us(now_, microseconds), std::forward<Call>(call));
  }

  // Runs the next event if it is due at or before `end`. Otherwise advances the time to `end`, and returns false.
  bool step(MonoTime end);
  [[nodiscard]] std::uint64_t steps() const { return steps_; }
  [[nodiscard]] std::size_t waiting() const { return queue_.size(); }

 private:
  struct Due {
    MonoTime when{};
    std::uint32_t slot = 0;
  };

  std::uint32_t take_slot();
  void enqueue(MonoTime when, std::uint32_t slot);

  MonoTime now_{};
  std::uint64_t steps_ = 0;
  // The events in reverse order of execution, so the next one is at the back.
  std::vector<Due> queue_;
  std::deque<Action> actions_;  // A deque, so that a running action does not move when others are added.
  std::vector<std::uint32_t> free_;
};

}  // namespace quorate::sim
