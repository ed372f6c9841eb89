#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace quorate {

// Shortens input for quoting in a message. A longer text is cut at `bytes_max`, and "..." is appended.
[[nodiscard]] inline std::string excerpt(std::string_view text, std::size_t bytes_max = 200) {
  return std::string(text.substr(0, bytes_max)) + (text.size() > bytes_max ? "..." : "");
}

}  // namespace quorate
