#pragma once

// Loading memory ahead of its use.

namespace quorate::tree {

// Starts loading the cache line at `address`.
inline void prefetch_line(const void* address) {
  __builtin_prefetch(address);
  // GCC takes a function that only prefetches for one without effects, and removes the calls to it.
  asm volatile("");
}

}  // namespace quorate::tree
