#include "support/base/display/shell_word.hpp"

#include <algorithm>
#include <cctype>

#include "support/base/display/visible.hpp"

namespace quorate {

std::string in_single_quotes(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) {
    quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  }
  return quoted + "'";
}

std::string shell_word(std::string_view word) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("/._-:=+,@").contains(c);
  };
  if (!word.empty() && std::ranges::all_of(word, is_plain)) {
    return std::string(word);
  }
  // Not every sh knows $'...' or hexadecimal escapes, but all have a printf that takes octal ones.
  const auto by_printf = [](std::string_view character) {
    std::string octal;
    for (const char c : character) {
      const int byte = static_cast<unsigned char>(c);
      octal += "\\" + std::to_string(byte / 64) + std::to_string(byte / 8 % 8) + std::to_string(byte % 8);
    }
    return R"sh('"$(printf ')sh" + octal + R"sh(')"')sh";
  };
  std::string shown;
  for (const char c : replace_invisible(in_single_quotes(word), by_printf)) {
    if (c == '\n') {
      shown += R"sh('"${IFS#??}"')sh";  // $(...) would drop a newline. It is the third character of the default IFS.
    } else if (static_cast<unsigned char>(c) < ' ' || c == '\x7F') {
      shown += by_printf(std::string_view(&c, 1));
    } else {
      shown += c;
    }
  }
  return shown;
}

}  // namespace quorate
