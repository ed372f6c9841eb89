#pragma once

// The playground's calls that check what a learner has written. Requests and answers are JSON objects, and a text in a
// request has at most lab::answer_bytes_max bytes.

#include <string>
#include <string_view>

#include "support/base/result.hpp"

namespace quorate::cli::play {

// Takes `challenge` and `answer`. Returns `solved`, `verdict`, `goals` (each with `text` and `met`), `faults`, and
// `scenario`, which repeats the graded run if there was one. A wrong or malformed answer is not an error.
[[nodiscard]] Result<std::string> answer_grade_request(std::string_view body);

// Takes a history's `text`, or the `name` of a built-in one. Returns `text`, `operations`, and `models` (each with
// `name`, `verdict` and `reason`).
[[nodiscard]] Result<std::string> answer_history_request(std::string_view body);

}  // namespace quorate::cli::play
