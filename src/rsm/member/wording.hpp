#pragma once

// The code that a member shares with the server advises the server's operators. This puts the library's options and
// calls in place of the server's files and commands.

#include <string>
#include <string_view>

namespace quorate::rsm {

[[nodiscard]] std::string in_library_words(std::string_view text);

}  // namespace quorate::rsm
