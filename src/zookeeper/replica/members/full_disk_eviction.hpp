#pragma once

// Decides when a server whose disk is full disconnects its clients, so that they move to a server that accepts their
// writes. It does so only while writes from other servers keep being committed. If all disks are full,
// no server would do better, and the clients stay and go on reading.

#include <optional>

#include "support/base/ids.hpp"

namespace quorate::replica {

class FullDiskEviction {
 public:
  // Call regularly. Returns whether clients must be disconnected now. `is_full` says that the server serves clients but
  // has no space for their writes. `last` is its last log index, and `foreign_write` is the newest applied write that
  // was submitted at another server.
  [[nodiscard]] bool update(bool is_full, Index last, Index foreign_write, MonoTime now);

 private:
  MonoTime had_space_{};
  Index seen_{};                        // Writes up to this index have been accounted for.
  MonoTime first_write_{};              // The start of the current series of writes from other servers.
  std::optional<MonoTime> last_write_;  // The latest write of that series. A long pause ends a series.
};

}  // namespace quorate::replica
