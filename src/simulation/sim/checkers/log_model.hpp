#pragma once

// A checker's model of one server's log. For each index it holds the term and a running hash of all entries so far. Two
// logs that agree at one index therefore agree at all earlier ones (I-104).

#include <cstdint>
#include <optional>
#include <vector>

#include "replicated_log/raft/common/entry.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

struct Position {
  Term term{};
  std::uint64_t hash = 0;

  friend bool operator==(const Position&, const Position&) = default;
};

[[nodiscard]] Position follow(const Position& previous, const raft::Entry& entry);

class LogModel {
 public:
  [[nodiscard]] Index last() const { return Index{raw(start_) + positions_.size() - 1}; }
  // Returns nothing if `index` is outside the log.
  [[nodiscard]] std::optional<Position> at(Index index) const {
    return index < start_ || index > last() ? std::nullopt : std::optional(positions_[raw(index) - raw(start_)]);
  }
  [[nodiscard]] const Position& back() const { return positions_.back(); }

  // Drops all entries from `index` on, and then appends `position`.
  void put(Index index, const Position& position);
  void truncate(Index first);
  // Replaces the whole log with a snapshot at `start`.
  void reset(Index start, const Position& position);

 private:
  Index start_{};
  std::vector<Position> positions_{Position{}};  // Element 0 belongs to the index start_.
};

}  // namespace quorate::sim
