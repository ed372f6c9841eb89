#pragma once

// Assigns consecutive numbers to 128-bit keys as they are inserted. The search uses this as its table of visited
// states.

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "support/base/bytes.hpp"

namespace quorate::sim::search {

using Key = std::array<std::uint64_t, 2>;

// Hashes the bytes. Among 2^50 different states, the probability of any collision is below 2^-28.
[[nodiscard]] Key key_of(ByteView bytes);

class KeyIndex {
 public:
  // Inserts the key if it is absent. Returns the key's number, and whether it was inserted.
  std::pair<std::uint32_t, bool> insert(const Key& key);
  [[nodiscard]] std::size_t size() const { return keys_.size(); }
  [[nodiscard]] const Key& at(std::uint32_t number) const { return keys_[number]; }

 private:
  [[nodiscard]] std::size_t slot_of(const Key& key) const;
  void grow();

  std::vector<Key> keys_;
  // The hash table. A slot holds an index into `keys_` plus one, or 0 if it is free. The number of slots is a power of
  // two, and at most half of them are in use.
  std::vector<std::uint32_t> slots_;
};

}  // namespace quorate::sim::search
