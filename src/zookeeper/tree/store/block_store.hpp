#pragma once

// An allocator with size classes. A block is identified by a 32-bit slot, which consists of a chunk number and a
// position in that chunk. All blocks of a chunk have one size, so a slot's address needs no per-block table. A freed
// block is reused within its size class. An empty chunk is reused by any class, so values that grow do not strand
// memory in each smaller class.
//
// Blocks never move, so a few live blocks can pin a mostly empty chunk. trim() therefore returns the free pages between
// them to the system. A free block that overlaps a returned page is "parked", and is on no free list.

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "zookeeper/tree/store/memory_advice.hpp"

namespace quorate::tree {

// Identifies a block. 0 means no block.
using SlotNumber = std::uint32_t;
inline constexpr SlotNumber no_slot = 0;

class BlockStore {
 public:
  static constexpr std::size_t chunk_bytes = std::size_t{2} << 20;
  static constexpr std::size_t block_bytes_min = 64;
  static constexpr std::size_t block_bytes_max = 2048;
  static constexpr unsigned position_bits = 15;
  static_assert(chunk_bytes / block_bytes_min <= (std::size_t{1} << position_bits), "every position has a number");

  // Returns the actual size of a block allocated for `bytes`, which must not exceed block_bytes_max.
  [[nodiscard]] static std::size_t rounded(std::size_t bytes);

  // Allocates an uninitialised block of at least `bytes` bytes.
  SlotNumber allocate(std::size_t bytes);
  void release(SlotNumber slot);
  // Gives some free pages back to the system, if much has been freed. It takes a few milliseconds at most. Free blocks
  // may read as zeros afterwards.
  void trim();

  [[nodiscard]] char* address(SlotNumber slot) {
    const Chunk& chunk = chunks_[slot >> position_bits];
    return chunk.base + std::size_t{slot & position_mask} * chunk.block_bytes;
  }
  [[nodiscard]] const char* address(SlotNumber slot) const {
    const Chunk& chunk = chunks_[slot >> position_bits];
    return chunk.base + std::size_t{slot & position_mask} * chunk.block_bytes;
  }
  [[nodiscard]] std::size_t block_bytes(SlotNumber slot) const { return chunks_[slot >> position_bits].block_bytes; }

  // These allow iterating over all blocks. New chunks are only appended. Positions below used() have been allocated at
  // least once since the chunk was last empty. The caller must tell from a block's contents whether it is free.
  [[nodiscard]] std::size_t chunk_count() const { return chunks_.size(); }
  [[nodiscard]] std::uint32_t used(std::size_t chunk) const { return chunks_[chunk].used; }
  [[nodiscard]] static SlotNumber slot_at(std::size_t chunk, std::uint32_t position) {
    return static_cast<SlotNumber>(chunk << position_bits) | position;
  }
  [[nodiscard]] static bool is_slot(std::size_t chunk, std::uint32_t position) { return chunk != 0 || position != 0; }

  [[nodiscard]] std::size_t bytes() const;  // Memory that was touched and not given back.
  // Resident memory in free blocks.
  [[nodiscard]] std::size_t idle_bytes() const { return resident_bytes_ - live_bytes_; }
  [[nodiscard]] std::size_t live_bytes() const { return live_bytes_; }  // Memory in allocated blocks.

 private:
  static constexpr SlotNumber position_mask = (SlotNumber{1} << position_bits) - 1;
  static constexpr std::size_t chunks_max = std::size_t{1} << (32 - position_bits);
  static constexpr std::size_t small_step = 8;
  static constexpr std::size_t small_max = 1024;
  static constexpr std::size_t large_step = 64;
  static constexpr std::size_t small_classes = (small_max - block_bytes_min) / small_step + 1;
  static constexpr std::size_t class_count = small_classes + (block_bytes_max - small_max) / large_step;

  // Deletes a stretch, which is one allocation that holds several chunks. Its pages become resident only when used.
  struct FreeStretch {
    void operator()(char* base) const;
  };
  struct Chunk {
    char* base = nullptr;
    std::uint32_t block_bytes = 0;
    std::uint32_t used = 0;
  };
  // Per-chunk bookkeeping. It is separate from Chunk because address() does not need it.
  struct Upkeep {
    std::uint32_t live = 0;
    std::uint32_t touched = 0;        // Bytes that were handed out at least once.
    SlotNumber first_free = no_slot;  // Free blocks, linked through their first bytes.
    std::uint32_t before = no_chunk;  // Links in the size class's list of chunks with free blocks.
    std::uint32_t behind = no_chunk;
    std::uint32_t returned_pages = 0;  // The number of bits set in returned_[chunk].
    // Free bytes that the last trim could not return, as their pages hold live blocks.
    std::uint32_t idle_after_trim = 0;
  };
  using Pages = std::bitset<chunk_bytes / memory_page_bytes_min>;
  struct Class {
    std::uint32_t open_chunk = no_chunk;   // The chunk that supplies never-used blocks.
    std::uint32_t first_spare = no_chunk;  // The head of the list of chunks with free blocks.
  };

  static constexpr std::uint32_t no_chunk = UINT32_MAX;

  static std::size_t class_of(std::size_t bytes);
  SlotNumber take_free(Class& size_class);
  SlotNumber take_fresh(std::uint32_t chunk);
  void open_chunk(Class& size_class, std::size_t block_bytes);
  void link(Class& size_class, std::uint32_t chunk);
  void unlink(Class& size_class, std::uint32_t chunk);
  void push_free(std::uint32_t chunk, std::uint32_t position);
  [[nodiscard]] bool is_parked(std::uint32_t chunk, std::uint32_t position) const;
  void unpark(std::uint32_t chunk);
  [[nodiscard]] std::uint32_t idle_bytes_of(std::uint32_t chunk) const;
  void return_free_pages(std::uint32_t chunk);
  void return_chunk(std::uint32_t chunk);
  char* new_chunk(bool advised);
  char* take_ready_chunk();

  std::vector<Chunk> chunks_;
  std::vector<Upkeep> upkeep_;        // The usage counters and free list of each chunk, indexed like chunks_.
  std::vector<Pages> returned_;       // By chunk: the pages below `touched` that were given back.
  std::vector<std::uint32_t> empty_;  // Empty chunks, which any size class may take.
  std::vector<std::unique_ptr<char, FreeStretch>> stretches_;
  char* next_ = nullptr;   // The next unused chunk in the last stretch.
  std::size_t left_ = 0;   // The number of unused chunks in the last stretch.
  char* ready_ = nullptr;  // A chunk reserved in advance by take_ready_chunk().
  std::array<Class, class_count> classes_{};
  std::size_t page_bytes_ = memory_page_bytes();
  std::size_t live_bytes_ = 0;
  std::size_t resident_bytes_ = 0;
  std::size_t idle_after_trim_ = 0;  // The minimum of idle_bytes() since the last trim pass ended.
  std::size_t chunks_to_trim_ = 0;   // The current trim pass has yet to visit the chunks below this index.
};

}  // namespace quorate::tree
