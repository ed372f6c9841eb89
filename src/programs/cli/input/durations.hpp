#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::cli {

// Converts a duration such as 5s, 1.5m or 1m30s to a number of units of `unit_us` microseconds, which may have a
// fraction. Any other text is returned unchanged, so a bare number keeps its meaning, and its reader reports mistakes.
[[nodiscard]] std::string duration_in_units(std::string_view text, std::int64_t unit_us);

}  // namespace quorate::cli
