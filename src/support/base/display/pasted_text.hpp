#pragma once

#include <string>
#include <string_view>

namespace quorate {

// Makes text from a web page or a word processor fit for a reader that splits it into lines and words. Every kind of
// line end becomes one line feed, and no-break and typographic spaces become ordinary ones. Zero-width spaces, soft
// hyphens and byte order marks are removed. All other bytes stay as they are.
[[nodiscard]] std::string with_plain_blanks(std::string_view text);

}  // namespace quorate
