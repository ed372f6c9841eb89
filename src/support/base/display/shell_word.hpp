#pragma once

// Quotes words for a POSIX shell.

#include <string>
#include <string_view>

namespace quorate {

// For a script: always adds the quotes, and keeps every byte.
[[nodiscard]] std::string in_single_quotes(std::string_view text);

// For a printed command: adds the quotes unless a shell would take the word literally anyway. An invisible character is
// written as a call of printf, so that a person sees it and can copy it.
[[nodiscard]] std::string shell_word(std::string_view word);

}  // namespace quorate
