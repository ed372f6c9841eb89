#pragma once

// Loading memory ahead of its use.

namespace quorate::tree {

// Starts loading the cache line at `address`.
inline void prefetch_line(const void* address) {
  __builtin_prefetch(address);
  // Without this, GCC concludes that the function has no effect, and removes calls to it.
  asm volatile("");
}

}  // namespace quorate::tree
