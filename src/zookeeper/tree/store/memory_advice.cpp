#include "zookeeper/tree/store/memory_advice.hpp"

#include <algorithm>

namespace quorate::tree {

namespace {

MemoryAdvice current_advice = nullptr;
MemoryAdvice current_unneeded = nullptr;
std::size_t current_page_bytes = memory_page_bytes_min;

}  // namespace

void set_memory_advice(MemoryAdvice advice, MemoryAdvice unneeded, std::size_t page_bytes) {
  current_advice = advice;
  current_unneeded = unneeded;
  current_page_bytes = std::max(page_bytes, memory_page_bytes_min);
}

std::size_t memory_page_bytes() {
  return current_page_bytes;
}

void return_memory(void* start, std::size_t bytes) {
  if (current_unneeded != nullptr) {
    current_unneeded(start, bytes);
  }
}

void advise_memory(void* start, std::size_t bytes) {
  if (current_advice != nullptr) {
    current_advice(start, bytes);
  }
}

}  // namespace quorate::tree
