#pragma once

// quorate lab challenge: lists and states the challenges, and grades answers.

#include <optional>
#include <string>

#include "support/base/result.hpp"

namespace quorate::cli {

struct LabChallengeOptions {
  std::optional<std::string> name;
  std::optional<std::string> answer_file;
  std::optional<std::string> hint;
  bool wants_solution = false;
  bool is_verbose = false;
};

// Prints what the options ask for. Returns false if an answer does not solve its challenge.
[[nodiscard]] Result<bool> run_lab_challenge(const LabChallengeOptions& options);

}  // namespace quorate::cli
