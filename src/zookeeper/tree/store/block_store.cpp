#include "zookeeper/tree/store/block_store.hpp"

#include <algorithm>
#include <cstring>
#include <new>
#include <numeric>
#include <utility>

#include "support/base/ensure.hpp"
#include "zookeeper/tree/store/memory_advice.hpp"

namespace quorate::tree {

namespace {

// Aligned to its own size, so that the system may back a chunk with one huge page.
constexpr std::align_val_t chunk_alignment{BlockStore::chunk_bytes};

// A free block holds its free-list link at its start. This does not overwrite the flag that marks a znode as live.
constexpr std::size_t link_offset = 0;

}  // namespace

void BlockStore::FreeStretch::operator()(char* base) const {
  ::operator delete(base, chunk_alignment);
}

std::size_t BlockStore::class_of(std::size_t bytes) {
  ensure(bytes <= block_bytes_max, "the size fits into a block");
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

// Each aligned allocation can waste up to a chunk of address space. To keep them few, each stretch is as large as all
// earlier ones together, up to a limit.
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

// Reserves and advises one chunk ahead, so that its pages can be faulted in before they are needed.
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
  if (upkeep.first_free == no_slot) [[unlikely]] {
    unpark(chunk);
  }
  const SlotNumber slot = upkeep.first_free;
  std::memcpy(&upkeep.first_free, address(slot) + link_offset, sizeof(SlotNumber));
  ++upkeep.live;
  if (upkeep.first_free == no_slot && upkeep.returned_pages == 0) {
    unlink(size_class, chunk);
  }
  return slot;
}

SlotNumber BlockStore::take_fresh(std::uint32_t chunk) {
  Chunk& from = chunks_[chunk];
  Upkeep& upkeep = upkeep_[chunk];
  const SlotNumber slot = slot_at(chunk, from.used++);
  ++upkeep.live;
  if (const std::uint32_t end = from.used * from.block_bytes; end > upkeep.touched) {
    resident_bytes_ += end - std::exchange(upkeep.touched, end);
  }
  return slot;
}

[[gnu::noinline]] void BlockStore::open_chunk(Class& size_class, std::size_t block_bytes) {
  if (empty_.empty() || upkeep_[empty_.back()].touched == 0) {
    trim();  // The store is about to grow.
  }
  if (!empty_.empty()) {
    if (size_class.open_chunk != no_chunk && upkeep_[empty_.back()].touched == 0) {
      advise_memory(chunks_[empty_.back()].base, chunk_bytes);
    }
    size_class.open_chunk = empty_.back();
    empty_.pop_back();
  } else {
    ensure(chunks_.size() < chunks_max, "the memory budget keeps znodes below 256 GiB (S-206)");
    // Only a class that has already filled a chunk gets huge pages. Its first chunk may stay nearly empty.
    char* const base = size_class.open_chunk == no_chunk ? new_chunk(false) : take_ready_chunk();
    size_class.open_chunk = static_cast<std::uint32_t>(chunks_.size());
    chunks_.push_back(Chunk{.base = base});
    upkeep_.emplace_back();
    returned_.emplace_back();
  }
  Chunk& chunk = chunks_[size_class.open_chunk];
  chunk.block_bytes = static_cast<std::uint32_t>(block_bytes);
  chunk.used = size_class.open_chunk == 0 ? 1 : 0;  // Skips slot 0, which is no_slot.
}

SlotNumber BlockStore::allocate(std::size_t bytes) {
  Class& size_class = classes_[class_of(bytes)];
  const std::size_t block_bytes = rounded(bytes);
  if (size_class.first_spare != no_chunk) {
    live_bytes_ += block_bytes;
    return take_free(size_class);
  }
  if (size_class.open_chunk == no_chunk ||
      (std::size_t{chunks_[size_class.open_chunk].used} + 1) * block_bytes > chunk_bytes) {
    open_chunk(size_class, block_bytes);
  }
  live_bytes_ += block_bytes;
  return take_fresh(size_class.open_chunk);
}

void BlockStore::release(SlotNumber slot) {
  ensure(slot != no_slot, "slot 0 names no block");
  const std::uint32_t chunk = slot >> position_bits;
  Upkeep& upkeep = upkeep_[chunk];
  Class& size_class = classes_[class_of(block_bytes(slot))];
  live_bytes_ -= block_bytes(slot);
  if (upkeep.first_free == no_slot && upkeep.returned_pages == 0) {
    link(size_class, chunk);
  }
  std::memcpy(address(slot) + link_offset, &upkeep.first_free, sizeof(SlotNumber));
  upkeep.first_free = slot;
  ensure(upkeep.live > 0, "a released block was allocated");
  if (--upkeep.live == 0) {
    unlink(size_class, chunk);
    size_class.open_chunk = size_class.open_chunk == chunk ? no_chunk : size_class.open_chunk;
    upkeep.first_free = no_slot;
    chunks_[chunk].used = 0;
    upkeep.idle_after_trim = 0;
    empty_.push_back(chunk);
    if (upkeep.returned_pages > 0) [[unlikely]] {
      return_chunk(chunk);  // The next size class to use the chunk must find no parked blocks.
    }
  }
}

std::size_t BlockStore::bytes() const {
  return (chunks_.capacity() * (sizeof(Chunk) + sizeof(Upkeep) + sizeof(Pages))) + resident_bytes_;
}

// ---- Giving memory back.

void BlockStore::push_free(std::uint32_t chunk, std::uint32_t position) {
  const SlotNumber slot = slot_at(chunk, position);
  std::memcpy(address(slot) + link_offset, &upkeep_[chunk].first_free, sizeof(SlotNumber));
  upkeep_[chunk].first_free = slot;
}

// A block is at most half a page long, so it overlaps at most two pages.
bool BlockStore::is_parked(std::uint32_t chunk, std::uint32_t position) const {
  const std::size_t begin = std::size_t{position} * chunks_[chunk].block_bytes;
  return returned_[chunk][begin / page_bytes_] ||
         returned_[chunk][(begin + chunks_[chunk].block_bytes - 1) / page_bytes_];
}

// Takes one page back into use. At least one block lies wholly inside it.
[[gnu::noinline]] void BlockStore::unpark(std::uint32_t chunk) {
  std::size_t page = 0;
  while (!returned_[chunk].test(page)) {
    ++page;
  }
  returned_[chunk].reset(page);
  --upkeep_[chunk].returned_pages;
  resident_bytes_ += page_bytes_;
  const std::size_t bytes = chunks_[chunk].block_bytes;
  for (auto position = static_cast<std::uint32_t>(page * page_bytes_ / bytes);
       position * bytes < (page + 1) * page_bytes_; ++position) {
    if (is_slot(chunk, position) && !is_parked(chunk, position)) {
      push_free(chunk, position);
    }
  }
}

std::uint32_t BlockStore::idle_bytes_of(std::uint32_t chunk) const {
  const Upkeep& upkeep = upkeep_[chunk];
  return static_cast<std::uint32_t>(upkeep.touched - (upkeep.returned_pages * page_bytes_) -
                                    (std::size_t{upkeep.live} * chunks_[chunk].block_bytes));
}

void BlockStore::return_chunk(std::uint32_t chunk) {
  resident_bytes_ -= idle_bytes_of(chunk);
  upkeep_[chunk].touched = upkeep_[chunk].returned_pages = 0;
  returned_[chunk].reset();
  return_memory(chunks_[chunk].base, chunk_bytes);
}

void BlockStore::return_free_pages(std::uint32_t chunk) {
  const Chunk& from = chunks_[chunk];
  Upkeep& upkeep = upkeep_[chunk];
  if (upkeep.first_free == no_slot) {
    return;
  }
  std::vector<bool> is_free(from.used);
  for (SlotNumber slot = std::exchange(upkeep.first_free, no_slot); slot != no_slot;) {
    is_free[slot & position_mask] = true;
    std::memcpy(&slot, address(slot) + link_offset, sizeof(SlotNumber));
  }
  // Later pages hold never-used blocks.
  const std::size_t pages = std::size_t{from.used} * from.block_bytes / page_bytes_;
  Pages is_needed;
  for (std::uint32_t position = 0; position < from.used; ++position) {
    if (!is_free[position] && !is_parked(chunk, position)) {
      is_needed.set(std::size_t{position} * from.block_bytes / page_bytes_);
      is_needed.set((((std::size_t{position} + 1) * from.block_bytes) - 1) / page_bytes_);
    }
  }
  for (std::size_t page = 0; page < pages; ++page) {
    const std::size_t first = page;
    for (; page < pages && !is_needed[page] && !returned_[chunk][page]; ++page) {
      returned_[chunk].set(page);
      ++upkeep.returned_pages;
      resident_bytes_ -= page_bytes_;
    }
    if (page > first) {
      return_memory(from.base + (first * page_bytes_), (page - first) * page_bytes_);
    }
  }
  for (std::uint32_t position = from.used; position-- > 0;) {
    if (is_free[position] && !is_parked(chunk, position)) {
      push_free(chunk, position);
    }
  }
}

// Tolerates some idle memory. If it is soon reused, as in a queue, returning it only costs system calls and page
// faults.
void BlockStore::trim() {
  constexpr std::size_t tolerated_bytes_min = 4U << 20;
  constexpr std::size_t worthwhile_bytes = chunk_bytes / 16;
  constexpr std::size_t blocks_a_call = 1U << 14;
  idle_after_trim_ = std::min(idle_after_trim_, idle_bytes());
  if (chunks_to_trim_ == 0 && idle_bytes() > idle_after_trim_ + std::max(tolerated_bytes_min, live_bytes_ / 32)) {
    chunks_to_trim_ = chunks_.size();
  }
  for (std::size_t work = 0; chunks_to_trim_ > 0 && work < blocks_a_call; ++work) {
    const auto chunk = static_cast<std::uint32_t>(--chunks_to_trim_);
    Upkeep& upkeep = upkeep_[chunk];
    upkeep.idle_after_trim = std::min(upkeep.idle_after_trim, idle_bytes_of(chunk));
    if (idle_bytes_of(chunk) >= upkeep.idle_after_trim + worthwhile_bytes) {
      work += std::max<std::size_t>(chunks_[chunk].used, chunk_bytes / block_bytes_max);
      if (upkeep.live == 0) {
        return_chunk(chunk);
      } else {
        return_free_pages(chunk);
      }
      upkeep.idle_after_trim = idle_bytes_of(chunk);
    }
    if (chunks_to_trim_ == 0) {
      idle_after_trim_ =
          std::accumulate(upkeep_.begin(), upkeep_.end(), std::size_t{0},
                          [](std::size_t sum, const Upkeep& each) { return sum + each.idle_after_trim; });
    }
  }
}

}  // namespace quorate::tree
