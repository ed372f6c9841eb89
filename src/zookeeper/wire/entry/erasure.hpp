#pragma once

#include <algorithm>
#include <cstdint>

namespace quorate::wire {

// The erased part of the history (H-311): the entries up to the zxid `until` that are older than `before_ms`. Entry
// times never decrease, so this is a prefix of the history, and the same prefix on every server.
struct Erasure {
  std::int64_t until = 0;  // The zxid of the newest erasure, or 0 if there has been none.
  std::int64_t before_ms = 0;

  [[nodiscard]] bool covers(std::int64_t zxid, std::int64_t time_ms) const {
    return zxid <= until && time_ms < before_ms;
  }
  // Returns an erasure that covers both this one and `other`.
  [[nodiscard]] Erasure joined_with(const Erasure& other) const {
    return {.until = std::max(until, other.until), .before_ms = std::max(before_ms, other.before_ms)};
  }

  friend bool operator==(const Erasure&, const Erasure&) = default;
};

}  // namespace quorate::wire
