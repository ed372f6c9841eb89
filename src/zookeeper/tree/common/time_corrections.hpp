#pragma once

// There are two scales of time. Entries carry the *log time*, which never goes back. Clients see the *cluster
// time* in ctime, mtime and the history. The two are equal until an operator corrects the time; from then on
// the cluster time is the log time minus a shift.

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "support/base/ids.hpp"
#include "support/base/time_skip.hpp"

namespace quorate::tree {

struct TimeCorrection {
  Zxid zxid{};                // The correction's entry. Later entries stamp znodes with log time minus `shift_ms`.
  WallTime at{};              // The log time of the correction's entry.
  WallTime since{};           // The log time at which the clock error began. It is at most `at`.
  std::int64_t shift_ms = 0;  // The total shift, including earlier corrections.

  friend bool operator==(const TimeCorrection&, const TimeCorrection&) = default;
};

// The corrections that a cluster has had, which are part of the replicated state. No stored time is ever rewritten:
// this class translates between the two scales instead.
class TimeCorrections {
 public:
  static constexpr std::size_t count_max = 1024;

  // Appends a correction. Returns false and changes nothing if it is out of order or out of range, or if the list is
  // full.
  [[nodiscard]] bool add(const TimeCorrection& correction);
  // Adds a correction that maps the log time `at` to the cluster time `wanted`. `since` is clamped to its valid range.
  [[nodiscard]] bool correct(Zxid zxid, WallTime at, WallTime wanted, WallTime since);

  [[nodiscard]] std::span<const TimeCorrection> all() const { return all_; }
  [[nodiscard]] std::int64_t shift_ms() const { return shift_ms_; }
  // The shift with which the entry `zxid` stamped znodes.
  [[nodiscard]] std::int64_t shift_ms_at(Zxid zxid) const;

  // When an entry with this log time was really written, as far as the corrections tell. It never decreases as
  // `log_time` grows, so the history stays in the order of time.
  [[nodiscard]] std::int64_t cluster_time_of(std::int64_t log_time) const;
  // The latest log time whose cluster time is at most `cluster_time`.
  [[nodiscard]] std::int64_t log_time_of(std::int64_t cluster_time) const;

  // Returns the time between a znode's last change and the log time `now`, not counting clock jumps.
  [[nodiscard]] std::int64_t age_ms(Zxid mzxid, WallTime mtime, WallTime now, std::span<const TimeSkip> skips) const;

  // A term of the tree's digest, which is 0 without corrections.
  [[nodiscard]] std::uint64_t digest() const;

 private:
  std::vector<TimeCorrection> all_;
  std::int64_t shift_ms_ = 0;  // The shift of the newest correction.
};

}  // namespace quorate::tree
