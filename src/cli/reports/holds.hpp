#pragma once

#include <cstddef>
#include <cstdint>

#include "cli/reports/api.hpp"
#include "cli/reports/screen.hpp"

namespace quorate::cli::reports {

// Prints the array "held" of GET traffic after an empty line, or nothing if it is empty. Returns the number of lines.
std::size_t print_holds(const Screen& screen, const Json& held, std::size_t rows_max = SIZE_MAX);

}  // namespace quorate::cli::reports
