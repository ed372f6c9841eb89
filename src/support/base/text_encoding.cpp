#include "support/base/text_encoding.hpp"

#include <algorithm>
#include <cstddef>

namespace quorate {

namespace {

bool is_visible_ascii(char c) {
  return c >= ' ' && c <= '~';
}

// Whether ASCII characters alternate with zero bytes somewhere, as they do in UTF-16.
bool has_utf16_part(std::string_view text) {
  for (std::size_t at = text.find('\0'); at != std::string_view::npos && at + 5 < text.size();
       at = text.find('\0', at + 1)) {
    if (is_visible_ascii(text[at + 1]) && text[at + 2] == '\0' && is_visible_ascii(text[at + 3]) &&
        text[at + 4] == '\0' && is_visible_ascii(text[at + 5])) {
      return true;
    }
  }
  return false;
}

// Detects an ASCII line such as key=value that was appended to a UTF-16 file. Decoding alone would not report such a
// line, because pairs of ASCII bytes are valid UTF-16, mostly Chinese characters.
bool starts_with_ascii_line(std::string_view bytes) {
  const std::string_view line(bytes.begin(), std::ranges::find_if_not(bytes, is_visible_ascii));
  return line.size() >= 12 && line.contains('=');
}

Result<std::string> decode_utf16(std::string_view bytes, bool is_little_endian) {
  const auto malformed = [] {
    return failure(ErrorCode::invalid, "the file starts as UTF-16 but is not valid UTF-16; save it as UTF-8");
  };
  if (bytes.size() % 2 != 0) {
    return malformed();
  }
  const auto unit_at = [&](std::size_t at) {
    const auto high = static_cast<unsigned char>(bytes[is_little_endian ? at + 1 : at]);
    const auto low = static_cast<unsigned char>(bytes[is_little_endian ? at : at + 1]);
    return char32_t{high} * 256 + low;
  };
  std::string text;
  for (std::size_t at = 0; at < bytes.size(); at += 2) {
    char32_t code = unit_at(at);
    // Two ASCII bytes that end in a newline: a line was appended in another encoding, and would be lost silently.
    const bool is_appended = at + 2 == bytes.size() && bytes[at] != '\0' && bytes[at + 1] == '\n';
    if (is_appended || (text.ends_with('\n') && starts_with_ascii_line(bytes.substr(at)))) {
      return malformed();
    }
    if (code >= 0xD800 && code <= 0xDFFF) {
      at += 2;
      if (code >= 0xDC00 || at == bytes.size() || unit_at(at) < 0xDC00 || unit_at(at) > 0xDFFF) {
        return malformed();
      }
      code = 0x10000 + ((code - 0xD800) << 10U) + (unit_at(at) - 0xDC00);
    }
    append_utf8(text, code);
  }
  return text;
}

}  // namespace

void append_utf8(std::string& out, char32_t code) {
  if (code < 0x80) {
    out.push_back(static_cast<char>(code));
    return;
  }
  const unsigned following = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out.push_back(static_cast<char>((0xFF80U >> following) | (code >> (6 * following))));
  for (unsigned left = following; left > 0; --left) {
    out.push_back(static_cast<char>(0x80U | ((code >> (6 * (left - 1))) & 0x3FU)));
  }
}

Result<std::string> decode_text(std::string_view bytes) {
  using namespace std::string_view_literals;
  const bool is_unmarked_utf32 =
      bytes.size() >= 4 && bytes.substr(1, 2) == "\0\0"sv && (bytes[0] == '\0') != (bytes[3] == '\0');
  if (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv) || is_unmarked_utf32) {
    return failure(ErrorCode::invalid, "the file is encoded as UTF-32; save it as UTF-8");
  }
  Result<std::string> text = std::string(bytes);
  if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) {
    text = decode_utf16(bytes, bytes[0] == '\xFF');
  } else if (bytes.size() >= 2 && (bytes[0] == '\0') != (bytes[1] == '\0')) {
    text = decode_utf16(bytes, bytes[1] == '\0');
  }
  if (!text) {
    return text;
  }
  if (has_utf16_part(*text)) {  // Such as a line that PowerShell's >> has appended.
    return failure(ErrorCode::invalid, "a part of the file is encoded as UTF-16; save all of it as UTF-8");
  }
  std::string_view rest = *text;
  while (rest.starts_with(byte_order_mark)) {  // A conversion may have added a second one.
    rest.remove_prefix(byte_order_mark.size());
  }
  text->erase(0, text->size() - rest.size());
  return text;
}

}  // namespace quorate
