#include "tree/store/block_store.hpp"

#include <algorithm>
#include <cstring>
#include <new>
#include <utility>

#include "base/ensure.hpp"
#include "tree/store/memory_advice.hpp"

namespace quorate::tree {

namespace {

// Aligned to its own size, so that the system may back a chunk with one huge page.
constexpr std::align_val_t chunk_alignment{BlockStore::chunk_bytes};

// A free block keeps its link behind its first word: walks read whether a znode lives from elsewhere in the block.
constexpr std::size_t link_offset = 0;

}  // namespace

void BlockStore::FreeStretch::operator()(char* base) const {
  ::operator delete(base, chunk_alignment);
}

std::size_t BlockStore::class_of(std::size_t bytes) {
  ensure(bytes <= block_bytes_max, "larger things have memory of their own");
  if (bytes <= block_bytes_min) {
    return 0;
  }
  if (bytes <= small_max) {
    return (bytes - block_bytes_min + small_step - 1) / small_step;
  }
  return small_classes + (bytes - small_max + large_step - 1) / large_step - 1;
}

std::size_t BlockStore::rounded(std::size_t bytes) {
  const std::size_t size_class = class_of(bytes);
  if (size_class < small_classes) {
    return block_bytes_min + size_class * small_step;
  }
  return small_max + (size_class - small_classes + 1) * large_step;
}

// An aligned block leaves a hole beside it that is as large as a chunk, and that no other one fits into. So there are
// few of them: each is as long as all before it, up to a limit.
char* BlockStore::new_chunk(bool advised) {
  constexpr std::size_t chunks_a_stretch_max = 32;
  if (left_ == 0) {
    left_ = std::clamp<std::size_t>(chunks_.size(), 1, chunks_a_stretch_max);
    stretches_.emplace_back(static_cast<char*>(::operator new(left_ * chunk_bytes, chunk_alignment)));
    next_ = stretches_.back().get();
  }
  --left_;
  char* const chunk = std::exchange(next_, next_ + chunk_bytes);
  if (advised) {
    advise_memory(chunk, chunk_bytes);
  }
  return chunk;
}

// Told of one chunk ahead, whoever can makes its pages ready before anybody waits for them.
char* BlockStore::take_ready_chunk() {
  if (ready_ == nullptr) {
    ready_ = new_chunk(true);
  }
  return std::exchange(ready_, new_chunk(true));
}

void BlockStore::link(Class& size_class, std::uint32_t chunk) {
  upkeep_[chunk].before = no_chunk;
  upkeep_[chunk].behind = size_class.first_spare;
  if (size_class.first_spare != no_chunk) {
    upkeep_[size_class.first_spare].before = chunk;
  }
  size_class.first_spare = chunk;
}

void BlockStore::unlink(Class& size_class, std::uint32_t chunk) {
  const Upkeep& upkeep = upkeep_[chunk];
  if (upkeep.behind != no_chunk) {
    upkeep_[upkeep.behind].before = upkeep.before;
  }
  (upkeep.before == no_chunk ? size_class.first_spare : upkeep_[upkeep.before].behind) = upkeep.behind;
}

SlotNumber BlockStore::take_free(Class& size_class) {
  const std::uint32_t chunk = size_class.first_spare;
  Upkeep& upkeep = upkeep_[chunk];
  const SlotNumber slot = upkeep.first_free;
  std::memcpy(&upkeep.first_free, address(slot) + link_offset, sizeof(SlotNumber));
  ++upkeep.live;
  if (upkeep.first_free == no_slot) {
    unlink(size_class, chunk);
  }
  return slot;
}

SlotNumber BlockStore::take_fresh(std::uint32_t chunk) {
  Chunk& from = chunks_[chunk];
  Upkeep& upkeep = upkeep_[chunk];
  const SlotNumber slot = slot_at(chunk, from.used++);
  ++upkeep.live;
  upkeep.touched = std::max(upkeep.touched, from.used * from.block_bytes);
  return slot;
}

[[gnu::noinline]] void BlockStore::open_chunk(Class& size_class, std::size_t block_bytes) {
  if (!empty_.empty()) {
    size_class.open_chunk = empty_.back();
    empty_.pop_back();
  } else {
    ensure(chunks_.size() < chunks_max, "256 GiB of znodes: the machine's memory ends before, and the budget (S-206)");
    // A class that fills chunks is worth advice; a first one may stay small.
    char* const base = size_class.open_chunk == no_chunk ? new_chunk(false) : take_ready_chunk();
    size_class.open_chunk = static_cast<std::uint32_t>(chunks_.size());
    chunks_.push_back(Chunk{.base = base});
    upkeep_.emplace_back();
  }
  Chunk& chunk = chunks_[size_class.open_chunk];
  chunk.block_bytes = static_cast<std::uint32_t>(block_bytes);
  chunk.used = size_class.open_chunk == 0 ? 1 : 0;  // The very first block of all would be slot 0, which names none.
}

SlotNumber BlockStore::allocate(std::size_t bytes) {
  Class& size_class = classes_[class_of(bytes)];
  const std::size_t block_bytes = rounded(bytes);
  live_bytes_ += block_bytes;
  if (size_class.first_spare != no_chunk) {
    return take_free(size_class);
  }
  if (size_class.open_chunk == no_chunk ||
      (std::size_t{chunks_[size_class.open_chunk].used} + 1) * block_bytes > chunk_bytes) {
    open_chunk(size_class, block_bytes);
  }
  return take_fresh(size_class.open_chunk);
}

void BlockStore::release(SlotNumber slot) {
  ensure(slot != no_slot, "slot 0 names no block");
  const std::uint32_t chunk = slot >> position_bits;
  Upkeep& upkeep = upkeep_[chunk];
  Class& size_class = classes_[class_of(block_bytes(slot))];
  live_bytes_ -= block_bytes(slot);
  if (upkeep.first_free == no_slot) {
    link(size_class, chunk);
  }
  std::memcpy(address(slot) + link_offset, &upkeep.first_free, sizeof(SlotNumber));
  upkeep.first_free = slot;
  ensure(upkeep.live > 0, "what is released was handed out");
  if (--upkeep.live == 0) {
    unlink(size_class, chunk);
    size_class.open_chunk = size_class.open_chunk == chunk ? no_chunk : size_class.open_chunk;
    upkeep.first_free = no_slot;
    chunks_[chunk].used = 0;
    empty_.push_back(chunk);
  }
}

std::size_t BlockStore::bytes() const {
  std::size_t total = chunks_.capacity() * (sizeof(Chunk) + sizeof(Upkeep));
  for (const Upkeep& upkeep : upkeep_) {
    total += upkeep.touched;
  }
  return total;
}

}  // namespace quorate::tree
