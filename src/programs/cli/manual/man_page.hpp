#pragma once

// Man pages in roff (man(7) macros), one for each command.

#include <string>
#include <string_view>

#include "programs/cli/manual/command_tree.hpp"

namespace quorate::cli::manual {

// Returns a file name such as "quorate-members-add.1".
[[nodiscard]] std::string man_page_file(const Command& command);

// `source` ("Quorate 1.0.0") and `date` (YYYY-MM-DD, or empty) appear in the page's footer.
[[nodiscard]] std::string man_page(const Command& command, std::string_view source, std::string_view date);

// One line of roff that prints `text` literally. Line breaks and other control characters become spaces.
[[nodiscard]] std::string escape_roff(std::string_view text);

}  // namespace quorate::cli::manual
