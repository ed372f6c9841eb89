#pragma once

// Stores the znodes. A znode's header, name and small data share one block, which never moves. Data that does not fit
// is allocated separately. Fields that only some znodes need (children, an owner, an ACL version) are in a separate
// Extra (design chapter 7).

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/common/high_counter.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/tree/store/block_store.hpp"
#include "zookeeper/tree/store/prefetch.hpp"

namespace quorate::tree {

struct Znode {
  Zxid czxid{};
  Zxid mzxid{};
  WallTime ctime{};
  WallTime mtime{};
  std::int32_t version = 0;
  AclId acl{};
  SlotNumber parent = no_slot;       // The root is its own parent.
  SlotNumber previous = no_slot;     // The previous sibling. The first child points to the last.
  SlotNumber next = no_slot;         // The next sibling, in the order of creation or loading.
  std::uint32_t extra = 0;           // The index of the znode's Extra, or 0 if it has none.
  std::uint32_t data_and_epoch = 0;  // 28 bits of data length, then the snapshot epoch.
  std::uint32_t name_and_flags = 0;  // 27 bits of name length, then flags.
};
static_assert(sizeof(Znode) == 64, "a header is one cache line's worth");

// The fields that only some znodes need. Without an Extra, pzxid equals czxid and the other fields are zero.
struct Extra {
  Zxid pzxid{};
  std::int64_t owner = 0;  // Session, or the marker of a container or TTL node (protocol 9).
  SlotNumber first_child = no_slot;
  std::uint32_t child_count = 0;
  std::int64_t create_counter = 0;  // Protocol 4.2. Only ZnodeStore::set_counter() changes it.
  std::int32_t aversion = 0;
  std::uint32_t descendants = 0;       // At any depth.
  std::int64_t below_bytes = 0;        // The total data length of all descendants, for quotas (protocol 11).
  std::uint64_t child_name_bytes = 0;  // The total length of the direct children's names.
  SlotNumber list_previous = no_slot;  // Links in the session's list of ephemerals, or in TreeState::expirable.
  SlotNumber list_next = no_slot;
};

class ZnodeStore {
 public:
  // Allocates a znode with this name and data. All other fields have their default values.
  SlotNumber allocate(std::string_view name, ByteView data);
  void release(SlotNumber slot);

  [[nodiscard]] Znode& at(SlotNumber slot) { return *reinterpret_cast<Znode*>(blocks_.address(slot)); }
  [[nodiscard]] const Znode& at(SlotNumber slot) const {
    return *reinterpret_cast<const Znode*>(blocks_.address(slot));
  }
  [[nodiscard]] std::string_view name(SlotNumber slot) const;
  [[nodiscard]] ByteView data(SlotNumber slot) const;
  [[nodiscard]] std::int32_t data_length(SlotNumber slot) const {
    return static_cast<std::int32_t>(at(slot).data_and_epoch & data_length_mask);
  }
  // `data` must not point into this znode's current data.
  void set_data(SlotNumber slot, ByteView data);

  [[nodiscard]] const Extra* find_extra(SlotNumber slot) const {
    const std::uint32_t number = at(slot).extra;
    return number == 0 ? nullptr : &extras_[number / extras_a_page][number % extras_a_page];
  }
  // Returns the znode's Extra, creating it if necessary.
  [[nodiscard]] Extra& extra(SlotNumber slot);

  // Sets the create counter. `extra` must belong to the znode in `slot`.
  void set_counter(SlotNumber slot, Extra& extra, std::int64_t counter) {
    if (is_high(extra.create_counter) || is_high(counter)) [[unlikely]] {
      relist_counter(slot, extra, counter);
    }
    extra.create_counter = counter;
  }
  // The znodes whose counters are high (S-240), the highest first.
  using HighCounters = std::set<std::pair<std::uint64_t, SlotNumber>, std::greater<>>;
  [[nodiscard]] const HighCounters& high_counters() const { return high_counters_; }

  [[nodiscard]] std::uint32_t epoch(SlotNumber slot) const { return at(slot).data_and_epoch >> data_length_bits; }
  void set_epoch(SlotNumber slot, std::uint32_t epoch) {
    Znode& znode = at(slot);
    znode.data_and_epoch = (znode.data_and_epoch & data_length_mask) | (epoch << data_length_bits);
  }

  // These allow iterating over all positions of all chunks. Some positions hold no znode.
  [[nodiscard]] std::size_t chunk_count() const { return blocks_.chunk_count(); }
  [[nodiscard]] std::uint32_t used(std::size_t chunk) const { return blocks_.used(chunk); }
  // Returns the slot at this position, or no_slot if the block is free.
  [[nodiscard]] SlotNumber live_at(std::size_t chunk, std::uint32_t position) const;

  void prefetch(SlotNumber slot) const {
    const char* address = blocks_.address(slot);
    const std::size_t bytes = blocks_.block_bytes(slot);
    for (std::size_t offset = 0; offset < bytes; offset += 64) {
      prefetch_line(address + offset);
    }
    prefetch_line(address + bytes - 1);  // Blocks are not aligned to cache lines.
  }

  [[nodiscard]] std::size_t bytes() const;
  [[nodiscard]] std::size_t live_bytes() const;  // Excludes freed memory that awaits reuse.
  [[nodiscard]] std::size_t idle_bytes() const { return blocks_.idle_bytes() + outside_.idle_bytes(); }
  void trim() {
    blocks_.trim();
    outside_.trim();
  }

 private:
  static constexpr unsigned data_length_bits = 28;
  static constexpr std::uint32_t data_length_mask = (1U << data_length_bits) - 1;
  static constexpr std::uint32_t name_length_mask = (1U << 27) - 1;
  static constexpr std::uint32_t live_flag = 1U << 27;
  static constexpr std::uint32_t null_flag = 1U << 28;
  static constexpr std::uint32_t data_outside_flag = 1U << 29;
  static constexpr std::uint32_t name_outside_flag = 1U << 30;
  static constexpr std::size_t name_inside_max = 512;
  static constexpr std::size_t data_inside_max = 1024;
  static constexpr std::uint32_t extras_a_page = 1024;
  static constexpr std::size_t high_counter_bytes = 48;  // The size of one node of high_counters_.

  // Refers to a name or data stored outside the znode's block. `number` is a slot of `outside_` if `capacity` fits into
  // a block, and otherwise an index into `large_`.
  struct Outside {
    std::uint32_t number = 0;
    std::uint32_t capacity = 0;
  };
  static_assert(sizeof(Znode) + sizeof(Outside) + name_inside_max + data_inside_max <= BlockStore::block_bytes_max);

  [[nodiscard]] static bool is_high(std::int64_t counter) {
    return static_cast<std::uint64_t>(counter) >= HighCounter::warning_from;
  }
  void relist_counter(SlotNumber slot, const Extra& extra, std::int64_t counter);
  void add_extra(Znode& znode);
  [[nodiscard]] Outside put_outside(ByteView bytes);
  void release_outside(const Outside& outside);
  [[nodiscard]] char* outside_bytes(const Outside& outside);
  [[nodiscard]] const char* outside_bytes(const Outside& outside) const;
  [[nodiscard]] Outside load_outside(SlotNumber slot, std::size_t offset) const;
  void store_outside(SlotNumber slot, std::size_t offset, const Outside& outside);
  [[nodiscard]] static std::size_t data_offset(const Znode& znode);

  BlockStore blocks_;
  BlockStore outside_;
  std::vector<std::unique_ptr<Extra[]>> extras_;
  std::uint32_t extras_used_ = 1;  // Index 0 is reserved for "no Extra".
  std::uint32_t extras_free_ = 0;  // The head of the free list, linked through list_next.
  std::size_t extras_live_ = 0;
  std::deque<std::unique_ptr<char[]>> large_;
  std::vector<std::uint32_t> large_free_;
  std::size_t large_bytes_ = 0;
  HighCounters high_counters_;
};

}  // namespace quorate::tree
