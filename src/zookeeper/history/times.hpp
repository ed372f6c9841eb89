#pragma once

// The journal stores log time, which never goes back. Requests and replies use cluster time, which is log time adjusted
// by the time corrections (H-408). These functions convert between the two, and find the clock jump that a correction
// is meant to undo.

#include <cstdint>
#include <optional>
#include <quorate/changes.hpp>
#include <span>
#include <vector>

#include "zookeeper/history/search.hpp"
#include "zookeeper/tree/common/time_corrections.hpp"

namespace quorate::history {

// Turns the times of a page that search() has made into cluster times.
void to_cluster_time(zk::ChangePage& page, const tree::TimeCorrections& corrections);

// Returns the forward jumps of a second or more that remain visible in cluster time after the corrections.
[[nodiscard]] std::vector<zk::ClusterTime::Jump> jumps_of(std::span<const TimeSkip> skips,
                                                          const tree::TimeCorrections& corrections);

// Describes a forward jump of the clock for find_step(). In the journal, such a jump looks like a pause of at least
// `length_ms` between two consecutive entries.
struct TimeStep {
  std::int64_t length_ms = 0;
  std::int64_t earliest = 0;  // The entry before the pause has a log time in this range.
  std::int64_t latest = 0;
};

// Returns the log time of the first entry after the step, or nullopt if no pause fits. An idle cluster also leaves
// pauses, so this picks the one whose length is closest to the step's.
[[nodiscard]] std::optional<std::int64_t> find_step(BlockSource& blocks, const TimeStep& step);

}  // namespace quorate::history
