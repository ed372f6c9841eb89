#pragma once

#include <string>

namespace quorate::cli::play {

// A JSON object whose list `protocols` describes each protocol for the playground's menus.
[[nodiscard]] std::string describe_protocols();
// A JSON object whose list `challenges` has each challenge's texts, and in `start` the scenario that opens it.
[[nodiscard]] std::string describe_challenges();

}  // namespace quorate::cli::play
