#pragma once

// Quotes the arguments of printed commands.

#include <string>
#include <string_view>

namespace quorate::recovery {

// Returns the word in single quotes, unless a shell would take it literally anyway. An invisible character is
// written as a call of printf, so that a person sees it and can copy it.
[[nodiscard]] std::string shell_word(std::string_view word);

}  // namespace quorate::recovery
