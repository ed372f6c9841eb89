#pragma once

// Text files as editors save them: UTF-8, or UTF-16 from Windows' Notepad and PowerShell.

#include <cstdint>
#include <string>
#include <string_view>

#include "support/base/result.hpp"

namespace quorate {

inline constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";

// Appends the UTF-8 form of a code point.
void append_utf8(std::string& out, char32_t code);

// Turns a text file that arrives in pieces into UTF-8 without a byte order mark. A file that begins with the mark of
// UTF-16 is converted, and the bytes of any other file stay as they are. The result does not depend on where the pieces
// end.
class TextDecoder {
 public:
  enum class LineEnds : std::uint8_t { as_saved, line_feeds };

  explicit TextDecoder(LineEnds line_ends) : line_ends_(line_ends) {}

  // Adds `bytes` and returns the newly decoded text, which may be empty. Errors: invalid, for malformed UTF-16 and for
  // a NUL, which is how UTF-32 and UTF-16 without a mark show.
  Result<std::string> decode(std::string_view bytes, bool is_last);

 private:
  enum class Encoding : std::uint8_t { unknown, utf8, utf16_little, utf16_big };

  Result<std::string> take_utf16(bool is_last);

  LineEnds line_ends_;
  Encoding encoding_ = Encoding::unknown;
  std::string held_;                  // Bytes that are not decoded yet.
  bool ends_in_narrow_line_ = false;  // The UTF-16 so far ends in a line feed of one byte.
  bool has_carriage_return_ = false;  // The last character was a CR, which is held back in case an LF follows.
};

// Decodes a whole file, and keeps its line ends. Errors: those of TextDecoder.
Result<std::string> decode_text(std::string_view bytes);

}  // namespace quorate
