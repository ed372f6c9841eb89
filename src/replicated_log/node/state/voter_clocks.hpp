#pragma once

// VoterClocks keeps the latest reading of each voter's wall clock, and computes the time that a majority has reached
// . Network delay can make a clock seem to be behind, but never ahead.

#include <cstdint>
#include <map>
#include <optional>

#include "replicated_log/raft/common/membership.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// Two clocks count as agreeing if they differ by less than this.
inline constexpr std::int64_t clock_tolerance_ms = 1000;

class VoterClocks {
 public:
  struct Majority {
    // The latest time that a majority of the clocks has reached. A minority of fast clocks cannot make it too late.
    WallTime time{};
    bool is_agreed = false;  // A majority of the clocks is also within the tolerance of `time`.
    bool is_alone = false;   // There is only one voter.
  };

  // The clock of `server` showed `wall` at the monotonic time `at`.
  void note(NodeId server, WallTime wall, MonoTime at) { readings_[server] = {.wall = wall, .at = at}; }
  // Drops the readings of non-members, except that of `self`.
  void keep_members(const raft::Configuration& configuration, NodeId self);

  // Empty unless a majority of the voters has a reading that is at most `age_ms_max` old.
  [[nodiscard]] std::optional<Majority> majority(const raft::Configuration& configuration, MonoTime now,
                                                 std::int64_t age_ms_max) const;

 private:
  struct Reading {
    WallTime wall{};
    MonoTime at{};
  };

  std::map<NodeId, Reading> readings_;
};

}  // namespace quorate::node
