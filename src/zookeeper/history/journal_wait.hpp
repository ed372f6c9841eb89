#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "support/base/ids.hpp"

namespace quorate::history {

// Decides whether applying pauses until the journal has room (H-310).
//
// A tiny request can make the server record a megabyte, and a load of large values can be faster than the journal's
// compression. Pausing slows such writers down to the journal's pace, whichever way they came in. But a slow disk must
// not hold up the cluster, so a journal that keeps an entry waiting for too long is not waited for until it has
// written everything.
class JournalWait {
 public:
  // This is below half of the shortest default session timeout, after which a lagging server disconnects its clients.
  static constexpr std::int64_t wait_ms_max = 1500;
  // A journal that writes less than this within wait_ms_max is slow, even if the writers are patient.
  static constexpr std::size_t progress_bytes_min = 4U << 20;

  struct State {
    bool is_crowded = false;
    std::uint64_t written_bytes = 0;  // The total since the start.
    std::size_t unwritten_bytes = 0;
    Index applied{};
    Index committed{};
  };

  // Call it before applying entries, at least whenever the journal is crowded or is_slow().
  [[nodiscard]] bool must_wait(const State& state, MonoTime now);
  // Whether the server has stopped waiting, so that the journal's backlog may overflow.
  [[nodiscard]] bool is_slow() const { return is_slow_; }

 private:
  // What the server must have applied, and the journal written, by a deadline.
  struct Goal {
    Index applied{};
    std::uint64_t written_bytes = 0;
    MonoTime deadline{};
  };

  std::deque<Goal> goals_;  // Oldest first. They are at least 100 ms apart, and none outlives its deadline.
  bool is_slow_ = false;
};

}  // namespace quorate::history
