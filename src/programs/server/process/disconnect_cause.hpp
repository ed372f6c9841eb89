#pragma once

#include <cstdint>
#include <mutex>
#include <string>

#include "support/base/ids.hpp"

namespace quorate::server {

// Explains why a cluster member disconnects clients whose sessions it cannot serve. A client loop knows only
// that a deadline has passed. The main loop knows the cause, and stores it here for the client loops' log lines.
class DisconnectCause {
 public:
  struct Facts {
    bool is_removed = false;
    bool is_leader = false;
    bool is_disk_full = false;
    std::int64_t silence_us = 0;  // The time since the last contact with the leader or, on the leader, with a majority.
    std::int64_t flush_us = 0;    // For how long a write has been waiting for the disk.
    Index applied{};
    Index received{};   // The log's last entry.
    Index durable{};    // The last entry on disk.
    Index committed{};  // The highest commit index that this server has heard of.
  };

  DisconnectCause(std::string log_directory, std::int64_t heartbeat_ms);

  // Both may be called from any thread.
  void update(const Facts& facts);
  // One cause with its values, such as "log flush has taken 5.2 s (dataLogDir=/var/lib/quorate)".
  [[nodiscard]] std::string describe() const;

 private:
  std::string log_directory_;
  std::int64_t noticeable_us_;  // A shorter wait is normal.
  mutable std::mutex mutex_;
  Facts facts_;
};

}  // namespace quorate::server
