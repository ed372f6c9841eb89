#pragma once

// Maps a path's keyed hash to candidate slots, which the caller must verify. It uses extendible hashing: a directory,
// indexed by the hash's top bits, points to small segments. A full segment splits in two, so growth never needs a large
// rehash (design chapter 7). Each entry keeps 32 bits of the hash (the tag), so a split reads no znodes. Crafted names
// could share one tag, and no split would separate them, so the excess goes to the overflow map crowd_.

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "zookeeper/tree/store/block_store.hpp"
#include "zookeeper/tree/store/prefetch.hpp"

namespace quorate::tree {

class ZnodeIndex {
 public:
  ZnodeIndex();

  // The first slot of this hash for which `accept(slot)` holds, or no_slot.
  template <class Accept>
  [[nodiscard]] SlotNumber find(std::uint64_t key, const Accept& accept) const {
    const std::uint32_t tag = tag_of(key);
    const Segment& segment = *directory_[tag >> (32 - depth_)];
    for (std::uint32_t position = home_of(tag);; position = (position + 1) % segment_entries) {
      const Entry& entry = segment.entries[position];
      if (entry.slot == no_slot) {
        return crowd_.empty() ? no_slot : find_in_crowd(tag, accept);
      }
      if (entry.tag == tag && accept(entry.slot)) {
        return entry.slot;
      }
    }
  }

  void insert(std::uint64_t key, SlotNumber slot);
  // The entry must exist.
  void erase(std::uint64_t key, SlotNumber slot);

  // Preallocates segments for `count` entries, so that loading causes few splits. The index must be empty.
  void reserve(std::size_t count);

  // Starts loading the memory that find(key) would read.
  void prefetch(std::uint64_t key) const {
    const std::uint32_t tag = tag_of(key);
    prefetch_line(&directory_[tag >> (32 - depth_)]->entries[home_of(tag)]);
  }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t bytes() const;

 private:
  struct Entry {
    std::uint32_t tag = 0;
    SlotNumber slot = no_slot;
  };
  static constexpr std::uint32_t segment_entries = 512;
  static constexpr std::uint32_t segment_entries_full = 410;  // A segment splits when it is 80% full.
  static constexpr std::uint32_t depth_max = 28;
  struct Segment {
    std::array<Entry, segment_entries> entries{};
    std::uint32_t count = 0;
    std::uint32_t depth = 1;  // How many of the tag's top bits all its entries share.
  };

  // The tag's top bits choose the segment, its low bits the place in it.
  static std::uint32_t tag_of(std::uint64_t key) { return static_cast<std::uint32_t>(key >> 32); }
  static std::uint32_t home_of(std::uint32_t tag) { return tag % segment_entries; }

  static constexpr std::uint32_t equal_tags_max = 64;

  template <class Accept>
  [[nodiscard, gnu::noinline]] SlotNumber find_in_crowd(std::uint32_t tag, Accept accept) const {
    for (auto [at, last] = crowd_.equal_range(tag); at != last; ++at) {
      if (accept(at->second)) {
        return at->second;
      }
    }
    return no_slot;
  }

  // Returns false if the segment already has equal_tags_max entries with this tag. The entry then belongs in crowd_.
  static bool place(Segment& segment, Entry entry);
  Segment* new_segment();
  void split(std::uint32_t tag);
  void double_directory();

  std::vector<Segment*> directory_;  // Has 2^depth_ elements.
  // Segments are allocated from slabs. The first slab gets no huge page, so a small index uses little memory.
  struct FreeSlab {
    void operator()(char* base) const;
  };
  static constexpr std::size_t slab_bytes = std::size_t{2} << 20;
  static constexpr std::size_t segments_a_slab = slab_bytes / sizeof(Segment);
  std::vector<std::unique_ptr<char, FreeSlab>> slabs_;
  std::size_t segments_used_ = 0;
  std::uint32_t depth_ = 1;
  std::multimap<std::uint32_t, SlotNumber> crowd_;  // Overflow entries, by tag.
  std::size_t size_ = 0;
};

}  // namespace quorate::tree
