#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "replicated_log/raft/common/state.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// Measures whether a learner has caught up enough to become a voter (dissertation 4.2.1).
//
// A new voter with an empty log could stop all commits until it has caught up, so it first joins as a learner. The
// leader replicates to it in rounds. Each round covers the entries that the leader had when the round began. The
// learner is ready when a round takes less than an election timeout.
struct CatchUp {
  NodeId id{};
  Index goal{};      // The current round ends when the learner has this entry. It is 0 before the first round.
  MonoTime began{};  // When the current round began.
  // The number of slow rounds (an election timeout or longer) since the last quick round. A slow round that is clearly
  // shorter than `shortest_us` is not counted, because the learner is gaining on the leader.
  unsigned slow_rounds = 0;
  // The duration of the shortest slow round since the last quick round, or 0 if there has been none.
  std::int64_t shortest_us = 0;
  bool is_done = false;  // Whether the last round, and the current one so far, each took less than an election timeout.
  MonoTime moved{};      // When the learner last made progress.
  Index match{};         // The highest index that the learner has ever acknowledged.
  std::uint64_t offset = 0;  // How many bytes of a snapshot the learner had at the last update().
  unsigned restarts = 0;     // How often a snapshot transfer has restarted since `match` last advanced.

  // Takes the leader's current view of the learner. Returns the reason if the learner should be given up.
  [[nodiscard]] std::optional<std::string_view> update(const State& state);
  // Returns whether the learner keeps up and is alive at this moment.
  [[nodiscard]] bool is_ready(const State& state) const;

 private:
  void note_progress(const Progress& peer, MonoTime now);
};

}  // namespace quorate::raft
