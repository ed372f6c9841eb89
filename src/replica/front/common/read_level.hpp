#pragma once

// How fresh a session's reads are (R-701; design chapter 4).

#include <cstdint>
#include <optional>
#include <string_view>

namespace quorate::replica {

enum class ReadLevel : std::uint8_t {
  session,       // From this server's state: never older than anything the session has seen. As ZooKeeper.
  linearizable,  // The newest committed state: a leader confirms first that this server has it.
  lease,         // The same, and while the leader holds a lease it needs no round of its quorum for that.
};

// "session", "linearizable" or "lease"; none for anything else.
[[nodiscard]] std::optional<ReadLevel> parse_read_level(std::string_view text);

}  // namespace quorate::replica
