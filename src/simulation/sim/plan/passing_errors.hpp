#pragma once

#include <array>
#include <cerrno>

namespace quorate::sim {

// The errors that the faults `bad_call` and `bad_reads` return (F-313). The index is Fault::amount modulo the size.
inline constexpr std::array passing_errnos{EIO, EACCES, EMFILE, ENOSPC};

}  // namespace quorate::sim
