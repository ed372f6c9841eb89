#pragma once

// Text files as editors save them: UTF-8, or UTF-16 from Windows' Notepad and PowerShell.

#include <string>
#include <string_view>

#include "support/base/result.hpp"

namespace quorate {

inline constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";

// Appends the UTF-8 form of a code point.
void append_utf8(std::string& out, char32_t code);

// The text of a file in UTF-8, without a byte order mark. UTF-16 is recognised by its mark, or by a first character
// that is ASCII; all other bytes are taken as they are. Errors: invalid, naming the encoding, for UTF-32, for
// malformed UTF-16, and for a file that is partly UTF-16.
Result<std::string> decode_text(std::string_view bytes);

}  // namespace quorate
