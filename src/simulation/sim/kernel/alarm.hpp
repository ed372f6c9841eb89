#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "simulation/sim/kernel/scheduler.hpp"
#include "support/base/generic/immovable.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

// A timer that can be rescheduled. Destroying the timer cancels it, which is safe even inside its own callback.
class Alarm : private Immovable {
 public:
  Alarm(Scheduler& scheduler, std::function<void()> ring)
      : state_(std::make_shared<State>(State{.scheduler = &scheduler, .ring = std::move(ring)})) {}
  ~Alarm() { state_->due = never; }

  // Sets the time at which the alarm fires, replacing any previous time.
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
    // The time of the alarm's pending event in the scheduler. If the alarm is postponed, that event stays and
    // reschedules itself when it runs. This keeps the scheduler's queue short.
    MonoTime scheduled = never;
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
