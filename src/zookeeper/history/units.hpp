#pragma once

// Ages and sizes as people write them.

#include <cstdint>
#include <optional>
#include <string_view>

namespace quorate::history {

// A whole number followed by s, m, h or d, such as "10m". The result is in milliseconds.
[[nodiscard]] std::optional<std::int64_t> parse_age_ms(std::string_view text);
// A whole number followed by KiB, MiB, GiB or TiB, or by the first letter of one. The result is in bytes.
[[nodiscard]] std::optional<std::int64_t> parse_size_bytes(std::string_view text);

}  // namespace quorate::history
