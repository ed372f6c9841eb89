#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::auth {

// A Java regular expression, executed by PCRE2. A match either gives the same result as in Java or fails with an error.
// Copies share the compiled form, and any thread may use them.
//
// Matching fails with ErrorCode::invalid if the search takes more than steps_max steps, or if the text is longer than
// text_bytes_max, is not UTF-8, or contains a line break or a character beyond U+FFFF.
class JavaRegex {
 public:
  static constexpr std::size_t text_bytes_max = 1024;
  static constexpr unsigned steps_max = 1'000'000;

  // A parsed replacement string: literal text, and references to groups such as $1 and ${name}.
  struct Replacement {
    struct Part {
      std::string text;
      std::size_t group = 0;
      bool is_group = false;
    };
    std::vector<Part> parts;
  };

  // Fails with ErrorCode::invalid, naming the invalid or unsupported construct.
  [[nodiscard]] static Result<JavaRegex> compile(std::string_view expression);
  // Fails with ErrorCode::invalid for a malformed replacement, which Java would reject only at the first match.
  [[nodiscard]] Result<Replacement> parse_replacement(std::string_view text) const;

  // Whether the whole text matches, like Java's Matcher.matches().
  [[nodiscard]] Result<bool> matches(std::string_view text) const;
  // Works like Java's Matcher.replaceFirst(), or like replaceAll() if `is_global`.
  [[nodiscard]] Result<std::string> replace(std::string_view text, const Replacement& with, bool is_global) const;

 private:
  struct Compiled;
  class Search;
  std::shared_ptr<const Compiled> compiled_;
};

}  // namespace quorate::auth
