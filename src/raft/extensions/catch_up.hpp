#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/ids.hpp"
#include "raft/common/state.hpp"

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
  // How many rounds since the last quick one took longer than an election timeout, and did not gain on the leader.
  unsigned slow_rounds = 0;
  std::int64_t shortest_us = 0;  // The shortest of the rounds since then. It is 0 before the first one has ended.
  bool is_done = false;          // The last round was quick, and the current one is not slow yet.
  MonoTime moved{};              // When the learner last made progress.
  Index match{};                 // The highest index that it has ever acknowledged.
  std::uint64_t offset = 0;      // How many bytes of a snapshot it had at the last update.
  unsigned restarts = 0;         // How often a snapshot has started over since it last acknowledged an entry.

  // Takes the leader's current view of the learner. Returns the reason if the learner should be given up.
  [[nodiscard]] std::optional<std::string_view> update(const State& state);
  // Returns whether the learner keeps up and is alive at this moment.
  [[nodiscard]] bool is_ready(const State& state) const;

 private:
  void note_progress(const Progress& peer, MonoTime now);
};

}  // namespace quorate::raft
