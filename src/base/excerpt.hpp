#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace quorate {

// `text`, or if it is long, its beginning and "...". For quoting input in a message.
[[nodiscard]] inline std::string excerpt(std::string_view text, std::size_t bytes_max = 200) {
  return std::string(text.substr(0, bytes_max)) + (text.size() > bytes_max ? "..." : "");
}

}  // namespace quorate
