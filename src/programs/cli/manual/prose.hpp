#pragma once

// The markup of the longer help texts, which are shown on a terminal, in the man pages and in docs/command-line.md:
//
// - A blank line ends a paragraph. Other line breaks do not count.
// - "- " begins an item of a list, whose further lines are indented by two spaces.
// - Lines that are indented by four spaces are an example, and are shown as they are. They must fit into 80 columns.
// - Backticks enclose what a user types, or what a command prints.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli::manual {

struct ProseBlock {
  enum class Kind : std::uint8_t { paragraph, item, example };

  Kind kind = Kind::paragraph;
  std::string text{};  // It is one line, except that the lines of an example are separated by line feeds.
};

[[nodiscard]] std::vector<ProseBlock> parse_prose(std::string_view markup);

// Returns the text in 80 columns and without backticks. Each paragraph, list and example follows a blank line.
[[nodiscard]] std::string prose_for_terminal(std::string_view markup);

}  // namespace quorate::cli::manual
