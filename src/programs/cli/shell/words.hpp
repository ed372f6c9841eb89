#pragma once

// The syntax of a line of the shell, which is that of zkCli.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <quorate/error.hpp>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli::shell {

struct Word {
  std::string text{};
  bool is_quoted = false;
  bool follows_quote = false;  // Whether this word directly follows a closing quote, with no blank between.
};

// Splits `line` at blanks. A word that starts with ' or " extends to the matching quote. There are no escape sequences.
// Errors: bad_arguments if a quote is not closed.
[[nodiscard]] zk::Result<std::vector<Word>> split_words(std::string_view line);
// Fails with bad_arguments if `line` is really several lines that end with CR. A CR inside a quoted word is data.
[[nodiscard]] zk::Result<void> check_line_ends(std::string_view line);

// The words after a command's name.
struct Call {
  std::map<std::string, std::string, std::less<>> options{};  // By name, without the dash.
  std::vector<std::string> operands{};

  [[nodiscard]] bool has(std::string_view option) const { return options.contains(option); }
  [[nodiscard]] std::string value(std::string_view option, std::string_view otherwise = "") const;
};

// The range of operand positions, counted from 0, at which a quoted word is always an operand and never an option.
struct QuotedOperands {
  std::size_t first = 0;
  std::size_t end = SIZE_MAX;
};

// `known` lists the options, with a colon after those that take a value: "s e t:". Options may appear anywhere before
// "--", and single letters may be combined. A negative number is an operand. Returns nothing if an option is unknown or
// lacks its value.
[[nodiscard]] std::optional<Call> parse_call(std::span<const Word> words, std::string_view known,
                                             QuotedOperands quoted = {});

// The word that is being typed at the end of `line`.
struct PartialWord {
  std::string text{};
  std::size_t length = 0;  // Its length in the line, including an opening quote.
  bool is_first = false;
};
[[nodiscard]] PartialWord last_word(std::string_view line);

// Returns the text that replaces a partial word: the candidates' longest common prefix, quoted if necessary. If there
// is only one candidate and it does not end in a slash, the quote is closed and a blank is added.
[[nodiscard]] std::string completed_word(const std::vector<std::string>& candidates);

}  // namespace quorate::cli::shell
