#include "support/base/display/visible.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include "support/base/text.hpp"
#include "support/base/utf8.hpp"

namespace quorate {
namespace {

using CodeRange = std::pair<std::uint32_t, std::uint32_t>;

// These are Unicode's default ignorable code points, its spaces and separators outside ASCII, the blank Braille
// pattern, and the annotation and object marks.
constexpr auto shapeless_codes = std::to_array<CodeRange>(
    {{0xA0, 0xA0},       {0xAD, 0xAD},       {0x34F, 0x34F},    {0x61C, 0x61C},   {0x115F, 0x1160}, {0x1680, 0x1680},
     {0x17B4, 0x17B5},   {0x180B, 0x180F},   {0x2000, 0x200F},  {0x2028, 0x202F}, {0x205F, 0x206F}, {0x2800, 0x2800},
     {0x3000, 0x3000},   {0x3164, 0x3164},   {0xFE00, 0xFE0F},  {0xFEFF, 0xFEFF}, {0xFFA0, 0xFFA0}, {0xFFF0, 0xFFFC},
     {0x1BCA0, 0x1BCA3}, {0x1D173, 0x1D17A}, {0xE0000, 0xE0FFF}});
constexpr auto emoji_codes = std::to_array<CodeRange>(
    {{0xA9, 0xA9}, {0xAE, 0xAE}, {0x203C, 0x2049}, {0x2100, 0x27FF}, {0x2900, 0x2BFF}, {0x1F000, 0x1FAFF}});
constexpr auto joining_codes = std::to_array<CodeRange>({{0x620, 0xDFF}});  // From Arabic to the Indic scripts.
constexpr auto wide_codes = std::to_array<CodeRange>({{0x3001, 0x30FF}, {0x3400, 0x9FFF}});

bool has_code(std::span<const CodeRange> ranges, std::uint32_t code) {
  return std::ranges::any_of(ranges,
                             [code](const CodeRange& each) { return code >= each.first && code <= each.second; });
}

// Returns the first code point, or 0 if the text is empty or malformed.
std::uint32_t first_code(std::string_view text) {
  const std::size_t length = text.empty() ? 0 : character_bytes(text);
  if (length == 0) {
    return 0;
  }
  std::uint32_t code = static_cast<unsigned char>(text.front()) & (0xFFU >> length);
  for (const char each : text.substr(1, length - 1)) {
    code = (code << 6U) | (static_cast<unsigned char>(each) & 0x3FU);
  }
  return code;
}

bool is_ordinary_between(std::uint32_t before, std::uint32_t code, std::uint32_t after) {
  const auto is_within = [=](std::span<const CodeRange> ranges) {
    return has_code(ranges, before) && has_code(ranges, after);
  };
  switch (code) {
    case 0x200C:
      return is_within(joining_codes);
    case 0x200D:
      return is_within(joining_codes) || is_within(emoji_codes) || (before == 0xFE0F && has_code(emoji_codes, after));
    case 0x3000:
      return is_within(wide_codes);
    case 0xFE0F:
      return has_code(emoji_codes, before) || after == 0x20E3;  // The latter makes a keycap of a digit.
    default:
      return false;
  }
}

std::string unicode_escape(std::string_view character) {
  const auto unit = [](std::uint32_t code) { return "\\u" + upper(hex_digits(code).substr(12)); };
  const std::uint32_t code = first_code(character);
  return code < 0x10000 ? unit(code) : unit(0xD800 + ((code - 0x10000) >> 10U)) + unit(0xDC00 + (code & 0x3FFU));
}

// Whether a sentence would go on with `rest` directly after a word.
bool follows_word(std::string_view rest) {
  return rest.empty() || rest.front() == ' ' ||
         (std::string_view(":;,.?)").contains(rest.front()) && (rest.size() == 1 || rest[1] == ' '));
}

}  // namespace

std::string replace_invisible(std::string_view text, const std::function<std::string(std::string_view)>& spell) {
  std::string shown;
  shown.reserve(text.size());
  for (std::uint32_t before = 0; !text.empty();) {
    const std::string_view character = text.substr(0, std::max<std::size_t>(character_bytes(text), 1));
    text.remove_prefix(character.size());
    const std::uint32_t code = first_code(character);
    if (character.size() > 1 && has_code(shapeless_codes, code) &&
        !is_ordinary_between(before, code, first_code(text))) {
      shown += spell(character);
      before = 0;
    } else {
      shown += character;
      before = code;
    }
  }
  return shown;
}

std::string visible_text(std::string_view text) {
  return replace_invisible(text, unicode_escape);
}

std::string visible_name(std::string_view path) {
  const auto is_edge = [path](std::size_t at) { return at >= path.size() || path[at] == '/' || path[at] == ' '; };
  std::string shown;
  for (std::size_t at = 0; at < path.size(); ++at) {
    const bool is_stray_space = path[at] == ' ' && (at == 0 || is_edge(at - 1) || is_edge(at + 1));
    const bool mimics_escape = path.substr(at).starts_with("\\u") && path.size() - at >= 6 &&
                               parse_number<std::uint32_t>(path.substr(at + 2, 4), 16).has_value();
    shown += is_stray_space || mimics_escape ? unicode_escape(path.substr(at, 1)) : std::string(1, path[at]);
  }
  return visible_text(shown);
}

std::string visible_message(std::string_view message) {
  const std::size_t first_path = message.starts_with('/') ? 0 : message.find(" /");
  // Quotes show where a path ends, and a quoted command has to stay as it can be run.
  const std::size_t end = std::min(message.find(" '"), message.find('\n'));
  std::string shown;
  for (std::size_t at = 0; at < message.size(); ++at) {
    const bool ends_path = at > first_path && at < end && message[at] == ' ' && follows_word(message.substr(at + 1));
    shown += ends_path ? unicode_escape(" ") : std::string(1, message[at]);
  }
  return visible_text(shown);
}

}  // namespace quorate
