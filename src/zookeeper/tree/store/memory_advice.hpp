#pragma once

// Hooks through which the process can manage the tree's large allocations, since this module makes no system calls. A
// large tree is accessed randomly, so huge pages save many page table walks (docs/performance.md).

#include <cstddef>

namespace quorate::tree {

// Called for each large region before it is first touched, and one region ahead for znode memory. The region's size is
// a power of two of at least 2 MiB, and also its alignment. A small tree makes no calls, so huge pages do not bloat an
// idle server.
using MemoryAdvice = void (*)(void* start, std::size_t bytes);

inline constexpr std::size_t memory_page_bytes_min = 4096;

// Sets the process-wide hooks, which are null by default. Call it before creating the first tree. `unneeded` receives
// whole pages of `page_bytes` within one BlockStore chunk, and may replace them with zeros.
void set_memory_advice(MemoryAdvice advice, MemoryAdvice unneeded, std::size_t page_bytes = memory_page_bytes_min);
// The smallest piece of memory that the system can take back.
[[nodiscard]] std::size_t memory_page_bytes();

// These call the hooks, if set.
void advise_memory(void* start, std::size_t bytes);
void return_memory(void* start, std::size_t bytes);

}  // namespace quorate::tree
