#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/challenges/challenge.hpp"
#include "simulation/lab/challenges/goal_watch.hpp"
#include "simulation/lab/framework/session.hpp"

namespace quorate::lab {

// Plays an answer between its challenge's opening and ending. It counts the faults of each command before that command
// runs, looks at the next goal after every step, and stops as soon as the last goal is reached.
class Attempt {
 public:
  // The same as the playground's limits, so that whatever is played there can be graded.
  static constexpr Time duration_max = seconds(600);
  static constexpr std::uint64_t steps_max = 300'000;
  static constexpr std::size_t commands_max = 2000;

  explicit Attempt(const Challenge& challenge)
      : challenge_(challenge), watches_(challenge.goals.begin(), challenge.goals.end()) {}

  // Call it once. Fails if the answer is malformed or breaks a rule; missing a goal is not a failure.
  Result<void> play(std::string_view answer, Listeners listeners);

  [[nodiscard]] std::size_t faults() const { return faults_; }
  [[nodiscard]] std::size_t goals_reached() const { return goals_reached_; }
  // What is known about the first goal that was not reached.
  [[nodiscard]] const GoalWatch& watch() const { return watches_[std::min(goals_reached_, watches_.size() - 1)]; }
  // Sentences about the first few commands that matched nothing, which the story does not show.
  [[nodiscard]] Words unmatched_moves() const;
  // Null if the answer was refused before the run began.
  [[nodiscard]] const Session* session() const { return session_.get(); }
  // A scenario file that repeats the run, or nothing if there was none.
  [[nodiscard]] std::string save() const;

 private:
  Result<void> read_answer(std::string_view answer);
  [[nodiscard]] Scenario whole_scenario() const;
  Result<void> take_step();
  Result<void> charge(const Scenario::Line& command);
  void watch_goals(std::size_t told_before);

  const Challenge& challenge_;
  std::vector<Scenario::Line> commands_;
  std::unique_ptr<Session> session_;
  std::vector<std::uint64_t> command_steps_;  // The session's step of each command so far, or 0 for a wait.
  std::size_t faults_ = 0;
  std::size_t goals_reached_ = 0;
  std::vector<GoalWatch> watches_;  // One for each goal.
};

}  // namespace quorate::lab
