#pragma once

// LogGrowth estimates how many bytes of log follow an index, which decides when the next snapshot is due.

#include <cstdint>
#include <deque>

#include "support/base/ids.hpp"

namespace quorate::storage {

class LogGrowth {
 public:
  // The log that the start found ends at `last`, and takes `bytes` on disk.
  void set_recovered(Index last, std::uint64_t bytes) { recovered_ = {.index = last, .written = bytes}; }
  // A flush has written `bytes`, and the log now ends at `last`.
  void add(Index last, std::uint64_t bytes);
  // The log restarts after an installed snapshot.
  void restart(Index snapshot);
  void forget_before(Index index);
  // After this many bytes of log, the next snapshot may no longer fit on the disk.
  void set_limit(std::uint64_t bytes) { limit_ = bytes; }

  [[nodiscard]] std::uint64_t bytes_since(Index index) const;
  [[nodiscard]] bool exceeds_limit(Index snapshot) const;

 private:
  // The log ended at `index` when `written` bytes had been written.
  struct Milestone {
    Index index{};
    std::uint64_t written = 0;
  };

  std::uint64_t written_ = 0;  // Bytes written since the log was opened.
  std::deque<Milestone> milestones_;
  Milestone recovered_;
  std::uint64_t limit_ = UINT64_MAX;
};

}  // namespace quorate::storage
