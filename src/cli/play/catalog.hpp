#pragma once

#include <string>

namespace quorate::cli::play {

// A JSON object whose list `protocols` describes each protocol for the playground's menus.
[[nodiscard]] std::string describe_protocols();

}  // namespace quorate::cli::play
