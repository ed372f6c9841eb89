#pragma once

// Blocks of memory by size class, named by 32-bit slots that never move. A slot is a chunk's number and a position in
// it, so no table of slots is needed: a chunk holds blocks of one size, and its base and size are all that turns a slot
// into an address. Freed blocks are reused by their own class, and a chunk without any other by all: the memory of
// values that grow together would else be lost to each size that they leave.
//
// Blocks never move, so a few survivors of a cleanup can keep a chunk from other classes. trim() therefore gives the
// pages between them back to the system. A free block that touches such a page is "parked": it is on no free list.

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace quorate::tree {

// 0 names no block.
using SlotNumber = std::uint32_t;
inline constexpr SlotNumber no_slot = 0;

class BlockStore {
 public:
  static constexpr std::size_t chunk_bytes = std::size_t{2} << 20;
  static constexpr std::size_t block_bytes_min = 64;
  static constexpr std::size_t block_bytes_max = 2048;
  static constexpr unsigned position_bits = 15;
  static_assert(chunk_bytes / block_bytes_min <= (std::size_t{1} << position_bits), "every position has a number");

  // What a block of at least `bytes` really holds; at most block_bytes_max may be asked for.
  [[nodiscard]] static std::size_t rounded(std::size_t bytes);

  // A block of at least `bytes`; its contents are whatever was there.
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

  // For walks over everything: chunks are only ever added at the end; blocks below `used` were handed out at least once
  // since the chunk was empty, and the caller knows from their contents which of them are free.
  [[nodiscard]] std::size_t chunk_count() const { return chunks_.size(); }
  [[nodiscard]] std::uint32_t used(std::size_t chunk) const { return chunks_[chunk].used; }
  [[nodiscard]] static SlotNumber slot_at(std::size_t chunk, std::uint32_t position) {
    return static_cast<SlotNumber>(chunk << position_bits) | position;
  }
  [[nodiscard]] static bool is_slot(std::size_t chunk, std::uint32_t position) { return chunk != 0 || position != 0; }

  [[nodiscard]] std::size_t bytes() const;  // Memory that was touched and not given back.
  [[nodiscard]] std::size_t idle_bytes() const { return resident_bytes_ - live_bytes_; }  // Of that, in free blocks.
  [[nodiscard]] std::size_t live_bytes() const { return live_bytes_; }  // Of blocks handed out and not released.

 private:
  static constexpr SlotNumber position_mask = (SlotNumber{1} << position_bits) - 1;
  static constexpr std::size_t chunks_max = std::size_t{1} << (32 - position_bits);
  static constexpr std::size_t page_bytes = 4096;
  static constexpr std::size_t small_step = 8;
  static constexpr std::size_t small_max = 1024;
  static constexpr std::size_t large_step = 64;
  static constexpr std::size_t small_classes = (small_max - block_bytes_min) / small_step + 1;
  static constexpr std::size_t class_count = small_classes + (block_bytes_max - small_max) / large_step;

  // Memory for several chunks. Not touched until used, so that a chunk costs only what was handed out of it.
  struct FreeStretch {
    void operator()(char* base) const;
  };
  struct Chunk {
    char* base = nullptr;
    std::uint32_t block_bytes = 0;
    std::uint32_t used = 0;
  };
  // What the way from a slot to its address does not need.
  struct Upkeep {
    std::uint32_t live = 0;
    std::uint32_t touched = 0;        // Bytes that were handed out at least once.
    SlotNumber first_free = no_slot;  // Free blocks, linked through their first bytes.
    std::uint32_t before = no_chunk;  // Neighbours among the chunks of the class that have any.
    std::uint32_t behind = no_chunk;
    std::uint32_t returned_pages = 0;   // The number of bits in its element of `returned_`.
    std::uint32_t idle_after_trim = 0;  // Free bytes that shared their pages with live blocks.
  };
  using Pages = std::bitset<chunk_bytes / page_bytes>;
  struct Class {
    std::uint32_t open_chunk = no_chunk;   // Where fresh blocks come from.
    std::uint32_t first_spare = no_chunk;  // Chunks with free blocks.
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
  std::vector<Upkeep> upkeep_;        // By chunk.
  std::vector<Pages> returned_;       // By chunk: the pages below `touched` that were given back.
  std::vector<std::uint32_t> empty_;  // Chunks that any class may have.
  std::vector<std::unique_ptr<char, FreeStretch>> stretches_;
  char* next_ = nullptr;   // Of the last one: where the next chunk begins,
  std::size_t left_ = 0;   // and how many are left there.
  char* ready_ = nullptr;  // The next one, in a store that grows.
  std::array<Class, class_count> classes_{};
  std::size_t live_bytes_ = 0;
  std::size_t resident_bytes_ = 0;
  std::size_t idle_after_trim_ = 0;  // The least of idle_bytes() since the last pass over the chunks ended.
  std::size_t chunks_to_trim_ = 0;   // A pass is under way, and has not looked at the first so many.
};

}  // namespace quorate::tree
