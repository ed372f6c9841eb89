#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "simulation/lab/shrink/script.hpp"

namespace quorate::lab::shrinking {

// How hard a counterexample is to read. The fields are compared in order, and less is better.
struct Cost {
  bool has_random_faults = false;
  // One each for being longer than the original, for a `run until` that times out, and for a line that the correct
  // protocol cannot run. A script may have these on the way, because spelling out random faults comes first.
  int flaws = 0;
  Id servers = 0;
  std::uint64_t commands = 0;  // Weighted so that a command in the text costs less than one that another causes.
  std::uint64_t length = 0;    // The steps, plus a little for each digit and each wait in the text.
  Time duration = 0;

  auto operator<=>(const Cost&) const = default;
};

// The result of playing a script up to its first violation.
struct Outcome {
  Script script;          // Ends at the violation, if there is one.
  std::string invariant;  // Empty if there is no violation.
  std::vector<IssuedCommand> commands;
  Words node_names;
  std::uint64_t steps = 0;
  Time end = 0;
  bool is_cut_short = false;   // A line failed, or the run reached its limit of steps.
  bool has_timed_out = false;  // A `run until` or `settle` did not get what it waited for.
  bool has_faults = false;     // Faults are in effect at the end.
};

// The number of faults, repairs and requests in the run.
[[nodiscard]] std::uint64_t count_commands(const Outcome& outcome);

// Plays proposed scripts, and keeps the cheapest one that is a counterexample of the same kind as the original:
// - Its first violation is of the same invariant.
// - The correct protocol passes it, if the correct protocol passes the original.
// - It checks liveness as fairly as the original: after the faults have ended, and after as long a quiet period.
//   Otherwise every violation of liveness would shrink to a check at time 0.
class Trials {
 public:
  // Plays the original, whose setup is complete. `protocol` must outlive this object.
  Trials(const Protocol& protocol, const Script& original);

  // Sets the total work after which offer() refuses every script.
  void limit_work(std::uint64_t work_max) { work_max_ = work_max; }
  // Returns true if the script has become best().
  bool offer(Script script);
  // Like offer(), but it also accepts a script of equal cost, and it ignores the limit on work.
  void reword(Script script);

  [[nodiscard]] const Outcome& best() const { return best_; }
  [[nodiscard]] const Cost& cost() const { return cost_; }
  [[nodiscard]] bool needs_variant() const { return needs_variant_; }
  [[nodiscard]] bool is_exhausted() const { return work_ >= work_max_; }

 private:
  bool consider(Script script, bool accepts_equal);
  [[nodiscard]] Outcome play(Script script, std::uint64_t steps_max);
  [[nodiscard]] Outcome play_correct_protocol(const Outcome& outcome);
  [[nodiscard]] Cost cost_of(const Outcome& outcome) const;

  const Protocol& protocol_;
  std::uint64_t work_max_ = 0;
  std::uint64_t work_ = 0;
  Outcome best_;
  Cost cost_;
  std::uint64_t original_steps_ = 0;
  Time quiet_min_ = 0;  // The quiet period that a check of liveness must follow.
  bool needs_variant_ = false;
};

}  // namespace quorate::lab::shrinking
