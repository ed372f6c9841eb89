#include "tree/store/memory_advice.hpp"

namespace quorate::tree {

namespace {

MemoryAdvice current_advice = nullptr;
MemoryAdvice current_unneeded = nullptr;

}  // namespace

void set_memory_advice(MemoryAdvice advice, MemoryAdvice unneeded) {
  current_advice = advice;
  current_unneeded = unneeded;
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
