#include "support/base/display/pasted_text.hpp"

#include <array>

namespace quorate {

namespace {

// The characters from `first` to `last`, which have the same length in UTF-8, and what replaces each of them.
struct PastedBlanks {
  std::string_view first;
  std::string_view last;
  std::string_view plain;
};

constexpr auto pasted_blanks = std::to_array<PastedBlanks>({
    {"\r\n", "\r\n", "\n"},
    {"\r", "\r", "\n"},
    {"\u0085", "\u0085", "\n"},
    {"\u2028", "\u2029", "\n"},
    {"\u00A0", "\u00A0", " "},
    {"\u2000", "\u200A", " "},
    {"\u202F", "\u202F", " "},
    {"\u205F", "\u205F", " "},
    {"\u3000", "\u3000", " "},
    {"\u00AD", "\u00AD", ""},
    {"\u200B", "\u200B", ""},
    {"\u2060", "\u2060", ""},
    {"\uFEFF", "\uFEFF", ""},
});

// Returns the blanks with which the text begins, or null.
const PastedBlanks* blanks_at_start(std::string_view text) {
  for (const PastedBlanks& blanks : pasted_blanks) {
    const std::string_view character = text.substr(0, blanks.first.size());
    if (blanks.first <= character && character <= blanks.last) {
      return &blanks;
    }
  }
  return nullptr;
}

}  // namespace

std::string with_plain_blanks(std::string_view text) {
  std::string plain;
  plain.reserve(text.size());
  while (!text.empty()) {
    const bool is_ordinary = text.front() != '\r' && static_cast<unsigned char>(text.front()) < 0x80;
    const PastedBlanks* const found = is_ordinary ? nullptr : blanks_at_start(text);
    plain += found == nullptr ? text.substr(0, 1) : found->plain;
    text.remove_prefix(found == nullptr ? 1 : found->first.size());
  }
  return plain;
}

}  // namespace quorate
