#pragma once

// The upper limit of the timestamps in log entries, and the gaps between them.

#include <cstdint>

#include "support/base/ids.hpp"

namespace quorate {

// The latest time that a clock may report. It is low enough that a sum of a few times and offsets cannot overflow.
inline constexpr WallTime wall_time_max{std::int64_t{1} << 52U};

// An interval that a leader has skipped by moving the log's clock forward. It does not count toward a TTL.
struct TimeSkip {
  WallTime from{};
  WallTime to{};

  [[nodiscard]] std::int64_t length_ms() const { return raw(to) - raw(from); }
  friend bool operator==(const TimeSkip&, const TimeSkip&) = default;
};

}  // namespace quorate
