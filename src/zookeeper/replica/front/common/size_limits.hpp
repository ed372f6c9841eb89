#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>

namespace quorate::replica {

// The limits, in bytes, on what one client can make a front hold in memory (S-202 to S-204). None of them decides the
// result of a log entry, so they may differ between servers. The defaults are those of a server with ample memory.
struct SizeLimits {
  // The limit on the reply that lists one znode's children. Such a reply is about as large as the children are in
  // memory.
  std::size_t list_bytes_max = 256U << 20;
  // The limit on a multiRead reply in ZooKeeper's format. Such a reply can be far larger than the znodes that are read.
  std::size_t multi_read_bytes_max = 64U << 20;
  // The limit on a multiRead reply in ClickHouse Keeper's format, and on the reply to a recursive list (KE-403).
  std::size_t keeper_reply_bytes_max = 256U << 20;
  // The limit on a multiRead request with keeperExtensions, which may exceed jute.maxbuffer (KE-404).
  std::size_t keeper_request_bytes_max = 64U << 20;
  // The limit on the total path length of one session's ephemerals. All those paths are in memory when the session
  // ends.
  std::size_t ephemeral_bytes_max = 64U << 20;
  // The limit on the unsent output of all connections. Above the limit, a client with a large backlog is disconnected
  // at its next watch event.
  std::size_t backlog_bytes_max = std::numeric_limits<std::size_t>::max();

  // Returns the reply limit for a multiRead in ZooKeeper's format. A batch of one read cannot be split any further, so
  // it gets the same limit as a read outside a batch.
  [[nodiscard]] std::size_t multi_read_limit(std::size_t operations) const {
    return operations == 1 ? list_bytes_max : multi_read_bytes_max;
  }
};

// Returns the limits for one of a server's `fronts` fronts. `memory_bytes` is the server's memory, or 0 if unknown.
// `frame_bytes_max` is jute.maxbuffer.
[[nodiscard]] SizeLimits size_limits(std::uint64_t memory_bytes, std::size_t fronts, std::size_t frame_bytes_max);

}  // namespace quorate::replica
