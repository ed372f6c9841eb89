#pragma once

// The limits of a configuration that its stored form has too. A leader appends no configuration that exceeds them.

#include <cstddef>

namespace quorate::raft {

inline constexpr std::size_t address_bytes_max = 1024;  // A change with a longer address is refused.
inline constexpr std::size_t tombstones_max = 4096;     // Beyond this, a new tombstone replaces another.

}  // namespace quorate::raft
