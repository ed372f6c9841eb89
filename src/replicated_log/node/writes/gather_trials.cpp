#include "replicated_log/node/writes/gather_trials.hpp"

#include <algorithm>
#include <utility>

namespace quorate::node {
namespace {

// The first rounds of a period are not measured, because the writers still have the rhythm of the previous one.
constexpr int settling_rounds = 3;
constexpr int period_rounds = 15;
// With trials this rare, trying the slower way costs about 3 % of the throughput.
constexpr int periods_between_trials_max = 32;
// Each trial that confirms the choice makes trials this many times rarer.
constexpr int trial_backoff = 6;
constexpr double clear_gain = 1.1;
// If no write has been pending for this long, the next ones may come from other clients.
constexpr double pause_us = 250'000;

}  // namespace

void GatherTrials::advance(MonoTime now, std::size_t pending, std::size_t committed) {
  if (pending_ == 0 && pending == 0 && committed == 0) {
    return;  // The idle time is accounted for when it ends, so that its whole length is known.
  }
  const auto passed_us = static_cast<double>(elapsed_us(std::exchange(now_, now), now));
  if (pending_ == 0 && passed_us >= pause_us) {
    // The pause does not count as time, or the way that happened to be in use would lose its trial.
    periods_between_trials_ = std::min(periods_between_trials_, trial_backoff);
  } else {
    current_.duration_us += passed_us;
  }
  current_.waited_us += passed_us * static_cast<double>(std::exchange(pending_, pending));
  current_.committed += static_cast<double>(committed);
  current_.pending_max = std::max(current_.pending_max, pending);
}

void GatherTrials::end_round() {
  if (++rounds_ == settling_rounds) {
    current_ = {};
  } else if (rounds_ == period_rounds) {
    rounds_ = 0;
    end_period();
  }
}

// Compares the throughputs and the mean waits, with both sides multiplied by the denominators.
bool GatherTrials::is_better(const Period& one, const Period& other) const {
  const double gain = does_pay_ ? 1 : clear_gain;  // Without this hysteresis, noise would keep changing the choice.
  return one.committed * other.duration_us > gain * other.committed * one.duration_us &&
         one.committed * other.waited_us > gain * other.committed * one.waited_us;
}

void GatherTrials::end_period() {
  if (is_trial_) {
    const bool pays = gathers() ? is_better(current_, before_trial_) : is_better(before_trial_, current_);
    periods_between_trials_ =
        pays == does_pay_ ? std::min(trial_backoff * periods_between_trials_, periods_between_trials_max) : 1;
    does_pay_ = pays;
    is_trial_ = false;
    periods_ = 0;
    return;
  }
  // The last trial says nothing about a load with many more or many fewer writers.
  const auto [fewer, more] = std::minmax(current_.pending_max, before_trial_.pending_max);
  if (more > 3 * fewer) {
    periods_between_trials_ = 1;
  }
  periods_ = std::min(periods_ + 1, periods_between_trials_);
  // A lone writer has nobody to wait for.
  if (periods_ == periods_between_trials_ && current_.pending_max > 1) {
    before_trial_ = current_;
    is_trial_ = true;
  }
}

}  // namespace quorate::node
