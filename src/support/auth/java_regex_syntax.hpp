#pragma once

// Translates the syntax of java.util.regex.Pattern into PCRE2's. The two differ in many details, so every construct is
// parsed, and then either rewritten to have Java's meaning or rejected.

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "support/base/result.hpp"

namespace quorate::auth {

inline constexpr std::size_t java_regex_bytes_max = 16U << 10;

struct TranslatedRegex {
  // Compile this with PCRE2_UTF. It matches as in Java if the text has no line breaks and no characters beyond U+FFFF.
  std::string pattern;
  std::size_t groups = 0;  // The number of capturing groups.
  std::map<std::string, std::size_t, std::less<>> group_numbers;
  bool has_word_boundary = false;  // It uses \b or \B, on which Java versions disagree next to non-ASCII characters.
};

// Fails with ErrorCode::invalid, naming the construct, if Java would reject it or PCRE2 has no exact equivalent.
[[nodiscard]] Result<TranslatedRegex> translate_java_regex(std::string_view expression);

}  // namespace quorate::auth
