#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "support/base/ids.hpp"
#include "support/base/ring.hpp"
#include "zookeeper/replica/common/client_names.hpp"
#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/entry/command.hpp"

namespace quorate::replica {

// This credential marks a closeSession entry as issued by an operator. The mark does not affect how the entry is
// applied, so older releases get the same result. No client can authenticate with this scheme.
inline constexpr tree::Identity operator_mark{.scheme = "quorate", .id = "operator"};

struct EndedSession {
  enum class Cause : std::uint8_t { closed, expired, by_operator };

  SessionId id{};
  Cause cause = Cause::closed;
  WallTime time{};  // The time of the entry that ended the session.
  Zxid zxid{};
  NodeId owner{};     // The server that its client was last connected to.
  NodeId ended_on{};  // The server that proposed the entry.
  std::int32_t timeout_ms = 0;
  // When the client was last active. Set only on the leader that expired the session.
  std::optional<WallTime> last_heard = {};
  ClientNames closer = {};  // The client or the operator that closed it.
  std::size_t ephemerals = 0;
  std::vector<std::string> ephemeral_paths = {};  // A few examples. Empty if the client closed the session itself.
};

// Records the sessions that ended most recently, and why. The records are not replicated, and cover only the entries
// applied since this server started. Normal closes are kept in a separate ring buffer, so that they cannot displace the
// rarer expiries and operator closes.
class EndedSessions {
 public:
  static constexpr std::size_t records_max = 1024;  // The limit for each of the two rings.
  static constexpr std::size_t paths_max = 3;
  static constexpr std::size_t path_bytes_max = 256;

  // Call it before `command`, a closeSession or an expiry, is applied to `tree`.
  void record(const tree::Tree& tree, const wire::Command& command, std::optional<WallTime> last_heard = {});

  // Pointers are valid until the next record().
  [[nodiscard]] const EndedSession* find(SessionId id) const;
  // Returns up to `count` records, newest first.
  [[nodiscard]] std::vector<const EndedSession*> newest(std::size_t count, bool with_closed) const;

 private:
  Ring<EndedSession> closed_;
  Ring<EndedSession> others_;
};

}  // namespace quorate::replica
