#pragma once

// Messages from code that is shared with the server mention the server's files and commands. This replaces them with
// the library's options and calls.

#include <string>
#include <string_view>

namespace quorate::rsm {

[[nodiscard]] std::string in_library_words(std::string_view text);

}  // namespace quorate::rsm
