#pragma once

#include <array>
#include <cerrno>

namespace quorate::sim {

// The errors of the faults `bad_call` and `bad_reads`. The fault's amount modulo their number chooses one (F-313).
inline constexpr std::array passing_errnos{EIO, EACCES, EMFILE, ENOSPC};

}  // namespace quorate::sim
