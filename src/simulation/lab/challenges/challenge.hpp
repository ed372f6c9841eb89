#pragma once

// The challenges that are built into the binary, from the files in data/ (docs/lab/challenges.md).

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/framework/scenario.hpp"
#include "support/base/result.hpp"

namespace quorate::lab {

// A typical way in which a run misses a goal.
struct Miss {
  std::string text;               // Sentences that continue "At step 12, ".
  std::vector<Words> conditions;  // The miss happens at the first step after which all of these hold.
};

// Something that an answer has to bring about.
struct Goal {
  std::string text;
  // They must hold together. For a run they are conditions of `expect`, and for a history "MODEL VERDICT".
  std::vector<Words> conditions;
  Time duration = 0;         // How long they must hold without a break.
  std::vector<Miss> misses;  // If several happen, the first of this list explains the run.
  std::string otherwise;     // Sentences for a run in which none happens. They continue "By the end, ".
};

// A task with the goals and limits by which an answer is graded. The answer is either scenario commands, which run
// between the opening and the ending, or a client history. The solution is only shown; grading never looks at it.
struct Challenge {
  std::string name;
  std::string title;
  std::string subject;
  std::string level;
  Words task;  // Paragraphs, as are the hints and the explanation.
  Words hints;
  Words explanation;
  std::string solution;
  std::vector<Goal> goals;

  const Protocol* protocol = nullptr;  // Null if the answer is a history.
  Scenario opening;                    // With a complete setup, and written the way Session::save() writes it.
  Words ending = {"run 3s"};
  Words allowed;  // The commands that an answer may use, besides those that every challenge allows.
  std::size_t faults_max = 0;

  std::size_t operations_max = 0;
  std::size_t registers_max = 0;

  [[nodiscard]] bool wants_history() const { return protocol == nullptr; }
};

// In the order in which they are meant to be taken.
[[nodiscard]] const std::vector<Challenge>& challenges();
// For an unknown name, the error message lists all challenges.
[[nodiscard]] Result<const Challenge*> find_challenge(std::string_view name);

}  // namespace quorate::lab
