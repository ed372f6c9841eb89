#pragma once

// A configuration that exceeds these limits cannot be stored, so a leader never appends such a configuration.

#include <cstddef>

namespace quorate::raft {

inline constexpr std::size_t address_bytes_max = 1024;  // A change with a longer address is refused.
inline constexpr std::size_t tombstones_max = 4096;     // Beyond this, a new tombstone replaces another.

}  // namespace quorate::raft
