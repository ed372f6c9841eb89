#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "replicated_log/node/writes/gather_trials.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// BatchGatherer decides whether a leader holds its waiting writes back, so that more of them share a flush.
//
// Writers that each wait for their reply fall into two groups. Each group arrives during the other's flush, and so
// waits for two flushes. To merge the groups, the leader keeps one batch in flight. After its commit, the leader waits
// until the writers are back, but only for a fraction of a flush. It estimates their number from the last rounds.
// GatherTrials decides whether it gathers at all. Only proposals are held, and never a heartbeat, a vote or a read.
class BatchGatherer {
 public:
  // No write is held for longer than four flushes, or than this.
  static constexpr std::int64_t hold_us_max = 48'000;

  // Sets how long a flush of the log usually takes. Nothing is held until this is called.
  void set_flush_time(std::int64_t flush_us);
  // Call this on a leader before each chance to propose. Returns whether its `waiting` writes are to be held.
  [[nodiscard]] bool holds(MonoTime now, std::size_t waiting, Index commit, Index last);
  // The leader has proposed entries up to `last`.
  void on_proposed(MonoTime now, Index last);
  // While writes are held, returns when holds() must be asked again.
  [[nodiscard]] std::optional<MonoTime> deadline() const {
    return held_since_ ? std::optional(release_at_) : std::nullopt;
  }

 private:
  struct Round {
    MonoTime began{};
    Index last{};
  };

  void end_round(MonoTime now);

  GatherTrials trials_;
  std::int64_t flush_us_ = 0;
  std::optional<Round> round_;
  std::int64_t round_us_ = 0;  // The duration of the latest round.
  Index commit_{};
  // The most writes that were pending at once, in this round and in the two before it. One round would not do, because
  // a reply can cause more than one write. When a lock is released, its holder and the next one both write.
  std::array<std::size_t, 3> pending_max_{};
  std::optional<MonoTime> held_since_;
  MonoTime release_at_{};
};

}  // namespace quorate::node
