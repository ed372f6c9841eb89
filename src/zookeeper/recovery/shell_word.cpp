#include "zookeeper/recovery/shell_word.hpp"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>

#include "support/base/display/visible.hpp"

namespace quorate::recovery {

std::string shell_word(std::string_view word) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("/._-:=+,@").contains(c);
  };
  if (std::ranges::all_of(word, is_plain)) {
    return std::string(word);
  }
  std::string quoted = "'";
  for (const char c : word) {
    quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  }
  // Not every sh knows $'...' or hexadecimal escapes, but all have a printf that takes octal ones.
  const auto by_printf = [](std::string_view character) {
    std::string octal;
    for (const char byte : character) {
      octal += fmt::format("\\{:03o}", static_cast<unsigned char>(byte));
    }
    return fmt::format(R"sh('"$(printf '{}')"')sh", octal);
  };
  return replace_invisible(quoted, by_printf) + "'";
}

}  // namespace quorate::recovery
