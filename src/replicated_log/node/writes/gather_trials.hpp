#pragma once

#include <cstddef>

#include "support/base/ids.hpp"

namespace quorate::node {

// GatherTrials learns whether it pays for a leader to gather its batches, by trying both ways.
//
// It measures periods of a few commits. Now and then one period, the trial, runs the other way, and is compared with
// the period before it. Gathering begins only if it clearly raises the throughput and clearly lowers the latency. So it
// stays off for clients that do not wait for their replies. Trials become rarer while they confirm the choice.
class GatherTrials {
 public:
  // Accounts for the time since the previous call. `pending` writes are now waiting or uncommitted, and `committed`
  // have been committed since that call.
  void advance(MonoTime now, std::size_t pending, std::size_t committed);
  // A round lasts from a proposal until its commit. Rounds do not overlap, so not every proposal begins one.
  void end_round();

  [[nodiscard]] bool gathers() const { return does_pay_ != is_trial_; }

 private:
  struct Period {
    double duration_us = 0;
    double waited_us = 0;  // The time that all writes together have waited.
    double committed = 0;
    std::size_t pending_max = 0;
  };

  [[nodiscard]] bool is_better(const Period& one, const Period& other) const;
  void end_period();

  MonoTime now_{};
  std::size_t pending_ = 0;
  Period current_;
  Period before_trial_;
  int rounds_ = 0;   // The rounds that have ended in the current period.
  int periods_ = 0;  // The periods that have ended since the last trial.
  int periods_between_trials_ = 1;
  bool does_pay_ = false;
  bool is_trial_ = false;
};

}  // namespace quorate::node
