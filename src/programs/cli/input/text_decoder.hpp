#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "support/base/result.hpp"

namespace quorate::cli {

// Turns a text file that arrives in pieces into UTF-8 with line feeds. It drops a byte order mark, converts UTF-16 as
// decode_text() does, and replaces CRLF. The result does not depend on where the pieces end.
class TextDecoder {
 public:
  // Adds `bytes` and returns the newly decoded text, which may be empty. Errors: invalid, naming the encoding.
  Result<std::string> decode(std::string_view bytes, bool is_last);

 private:
  enum class Encoding : std::uint8_t { unknown, utf8, utf16_little, utf16_big };

  Result<void> detect(bool is_last);
  Result<std::string> take_utf16(bool is_last);

  Encoding encoding_ = Encoding::unknown;
  std::string held_;                  // Bytes that are not decoded yet.
  bool has_carriage_return_ = false;  // The last character was a CR, which is held back in case an LF follows.
};

}  // namespace quorate::cli
