#pragma once

// How fresh a session's reads are (R-701; design chapter 4).

#include <cstdint>
#include <optional>
#include <string_view>

namespace quorate::replica {

enum class ReadLevel : std::uint8_t {
  // Reads see this server's state, which is never older than what the session has seen. This is ZooKeeper's behaviour.
  session,
  linearizable,  // Reads see the newest committed state, as confirmed by the leader.
  lease,         // Like `linearizable`, but a leader that holds a lease skips the quorum round trip.
};

// Parses "session", "linearizable" or "lease". Returns nothing for any other text.
[[nodiscard]] std::optional<ReadLevel> parse_read_level(std::string_view text);

}  // namespace quorate::replica
