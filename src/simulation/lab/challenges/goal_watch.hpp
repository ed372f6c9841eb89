#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "simulation/lab/challenges/challenge.hpp"
#include "simulation/lab/framework/simulation.hpp"

namespace quorate::lab {

// A point in a run. Steps are numbered as in the saved run, which is what the playground shows.
struct RunMoment {
  std::uint64_t step = 0;
  Time time = 0;
};

// GoalWatch decides when a run reaches one goal. It also remembers what happened instead, because the final state
// seldom shows where an attempt went wrong.
class GoalWatch {
 public:
  explicit GoalWatch(const Goal& goal) : goal_(&goal), onsets_(goal.misses.size()), miss_(goal.misses.size()) {}

  // Call it after each step, with the lines that the step has added to the story. Do so even while an earlier goal is
  // the next to reach, because a miss may already begin then.
  void track_misses(const Simulation& simulation, RunMoment now, std::span<const StoryLine> told);
  // Call it after track_misses() while this goal is the next to reach. Returns whether the goal is reached.
  [[nodiscard]] bool observe(const Simulation& simulation, RunMoment now);

  // Sentences that say what happened instead of the goal.
  [[nodiscard]] std::string explanation() const;
  // The step that the explanation names. There is none if it only says what never happened.
  [[nodiscard]] std::optional<RunMoment> missed_at() const { return missed_at_; }

 private:
  struct Onset {
    RunMoment moment;
    std::string quotation;
  };

  const Goal* goal_;
  std::vector<std::optional<Onset>> onsets_;  // For each miss whose conditions hold now, when they began to.
  RunMoment now_;
  std::optional<Time> holds_since_;
  Time held_max_ = 0;
  std::size_t miss_;  // The index of the miss that explains the run, or the number of misses if none has happened.
  std::optional<RunMoment> missed_at_;
  std::string quotation_;  // What the story says at that step.
};

}  // namespace quorate::lab
