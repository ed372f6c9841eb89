#pragma once

// Decides when a server whose disk is full disconnects its clients, so that they move to a server that accepts their
// writes. It does so only while writes from other servers keep being committed. If all disks are full,
// no server would do better, and the clients stay and go on reading.

#include <optional>

#include "base/ids.hpp"

namespace quorate::replica {

class FullDiskEviction {
 public:
  // Call regularly; returns whether clients must be disconnected now. `is_full`: the server serves clients but has no
  // space for their writes. `last` is the last index of its log, and `foreign_write` the newest applied write that was
  // submitted at another server.
  [[nodiscard]] bool update(bool is_full, Index last, Index foreign_write, MonoTime now);

 private:
  MonoTime had_space_{};
  Index seen_{};                        // Writes up to here are no news.
  MonoTime first_write_{};              // Of the current series of other servers' writes,
  std::optional<MonoTime> last_write_;  // which ends with a long pause.
};

}  // namespace quorate::replica
