#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "base/ids.hpp"
#include "sim/kernel/scheduler.hpp"

namespace quorate::sim {

// A timer that can be set again before it rings. Destroying it cancels it, and its callback may do that.
class Alarm {
 public:
  Alarm(Scheduler& scheduler, std::function<void()> ring)
      : state_(std::make_shared<State>(State{.scheduler = &scheduler, .ring = std::move(ring)})) {}
  ~Alarm() { state_->due = never; }
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  // Replaces the time at which it rings.
  void set(MonoTime due) {
    state_->due = due;
    if (due < state_->scheduled) {
      schedule(state_);
    }
  }

 private:
  static constexpr MonoTime never{INT64_MAX};

  struct State {
    Scheduler* scheduler = nullptr;
    std::function<void()> ring;
    MonoTime due = never;
    MonoTime scheduled = never;  // Moving the alarm later keeps this event, so that the scheduler's queue stays short.
  };

  static void schedule(const std::shared_ptr<State>& state) {
    state->scheduled = state->due;
    state->scheduler->at(state->due, [state] {
      const MonoTime now = state->scheduler->now();
      if (state->scheduled != now) {
        return;
      }
      state->scheduled = never;
      if (state->due <= now) {
        state->due = never;
        state->ring();
      } else if (state->due != never) {
        schedule(state);
      }
    });
  }

  std::shared_ptr<State> state_;
};

}  // namespace quorate::sim
