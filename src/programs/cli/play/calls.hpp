#pragma once

// The calls that the playground's page makes. `quorate play` serves each at /api/NAME (routes.hpp), and the static
// playground's worker makes them by name (packaging/playground/exports.cpp).

#include <span>
#include <string>
#include <string_view>

#include "support/base/result.hpp"

namespace quorate::cli::play {

struct Call {
  std::string_view name;
  bool has_body = true;                                            // A call without one returns a fixed JSON text.
  Result<std::string> (*answer)(std::string_view body) = nullptr;  // An error is a sentence for the user.
};

[[nodiscard]] std::span<const Call> calls();

}  // namespace quorate::cli::play
