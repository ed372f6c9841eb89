#pragma once

#include <cstddef>
#include <cstdint>

#include "programs/cli/reports/api.hpp"
#include "programs/cli/reports/screen.hpp"

namespace quorate::cli::reports {

// Prints the clients that caps have delayed, from the array "held" of /api/v1/traffic. Returns the number of lines
// printed, which is 0 for an empty array.
std::size_t print_holds(const Screen& screen, const Json& held, std::size_t rows_max = SIZE_MAX);

}  // namespace quorate::cli::reports
