#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::cli {

inline constexpr std::uint16_t playground_port = 8100;

// The fragment of a playground link that opens this scenario file, such as "#text=protocol+raft%0A".
[[nodiscard]] std::string playground_fragment(std::string_view scenario);

}  // namespace quorate::cli
