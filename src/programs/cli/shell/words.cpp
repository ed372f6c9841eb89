#include "programs/cli/shell/words.hpp"

#include <algorithm>
#include <cstdint>

#include "support/base/text.hpp"

namespace quorate::cli::shell {

namespace {

constexpr std::string_view blanks = " \t\r\n";

bool is_quote(char character) {
  return character == '"' || character == '\'';
}

// Where the word that starts at `start` ends; npos if its quote is not closed.
std::size_t word_end(std::string_view line, std::size_t start) {
  if (!is_quote(line[start])) {
    return std::min(line.find_first_of(blanks, start), line.size());
  }
  const std::size_t closing = line.find(line[start], start + 1);
  return closing == std::string_view::npos ? closing : closing + 1;
}

}  // namespace

zk::Result<std::vector<Word>> split_words(std::string_view line) {
  std::vector<Word> words;
  for (std::size_t start = line.find_first_not_of(blanks); start != std::string_view::npos;) {
    const std::size_t end = word_end(line, start);
    if (end == std::string_view::npos) {
      return zk::error(zk::Code::bad_arguments, "A quote is not closed");
    }
    const std::size_t quote = is_quote(line[start]) ? 1 : 0;
    words.push_back({.text = std::string(line.substr(start + quote, end - start - 2 * quote)),
                     .is_quoted = quote != 0,
                     .follows_quote = start > 0 && is_quote(line[start - 1])});
    start = line.find_first_not_of(blanks, end);
  }
  return words;
}

zk::Result<void> check_line_ends(std::string_view line) {
  line = trimmed(line);
  std::ptrdiff_t unquoted = std::ranges::count(line, '\r');
  if (unquoted > 0 && !line.starts_with('#')) {
    for (const Word& word : split_words(line).value_or(std::vector<Word>())) {
      unquoted -= std::ranges::count(word.text, '\r');
    }
  }
  if (unquoted > 0) {
    return zk::error(zk::Code::bad_arguments,
                     "the lines end with a carriage return (CR) alone; save the file with LF or CRLF line ends");
  }
  return {};
}

std::string Call::value(std::string_view option, std::string_view otherwise) const {
  const auto found = options.find(option);
  return found == options.end() ? std::string(otherwise) : found->second;
}

std::optional<Call> parse_call(std::span<const Word> words, std::string_view known, QuotedOperands quoted) {
  const std::vector<std::string_view> names = split_nonempty(known, ' ');
  const auto is_known = [&](const std::string& name) { return std::ranges::find(names, name) != names.end(); };
  Call call;
  bool options_ended = false;
  for (std::size_t at = 0; at < words.size(); ++at) {
    const std::string& word = words[at].text;
    const bool is_data =
        words[at].is_quoted && call.operands.size() >= quoted.first && call.operands.size() < quoted.end;
    if (is_data || options_ended || word.size() < 2 || word[0] != '-' || (word[1] >= '0' && word[1] <= '9')) {
      call.operands.push_back(word);
    } else if (word == "--") {
      options_ended = true;
    } else if (is_known(word.substr(1) + ":")) {
      if (++at == words.size()) {
        return std::nullopt;
      }
      // The values of a repeated option are joined with commas, as `reconfig -add` needs.
      std::string& value = call.options[word.substr(1)];
      append_item(value, words[at].text, ",");
    } else {
      for (const char letter : word.substr(1)) {
        if (!is_known(std::string(1, letter))) {
          return std::nullopt;
        }
        call.options.try_emplace(std::string(1, letter));
      }
    }
  }
  return call;
}

PartialWord last_word(std::string_view line) {
  PartialWord word{.is_first = true};
  for (std::size_t start = line.find_first_not_of(blanks); start != std::string_view::npos;) {
    const std::size_t end = word_end(line, start);
    if (end == std::string_view::npos || (end == line.size() && !is_quote(line[start]))) {
      word.text = line.substr(start + (is_quote(line[start]) ? 1 : 0));
      word.length = line.size() - start;
      break;
    }
    word.is_first = false;
    start = line.find_first_not_of(blanks, end);
  }
  return word;
}

std::string completed_word(const std::vector<std::string>& candidates) {
  if (candidates.empty()) {
    return {};
  }
  const std::string& first = candidates.front();
  std::size_t length = first.size();
  for (const std::string& candidate : candidates) {
    length = std::min(length, static_cast<std::size_t>(std::ranges::mismatch(first, candidate).in1 - first.begin()));
  }
  while (length > 0 && length < first.size() && (static_cast<std::uint8_t>(first[length]) & 0xC0U) == 0x80U) {
    --length;  // Do not split a UTF-8 character.
  }
  const std::string common = first.substr(0, length);
  const std::string quote = !common.contains(' ') ? "" : common.contains('"') ? "'" : "\"";
  const bool is_complete = candidates.size() == 1 && !common.ends_with('/');
  return quote + common + (is_complete ? quote + " " : "");
}

}  // namespace quorate::cli::shell
