#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "support/base/ids.hpp"
#include "support/base/ring.hpp"
#include "zookeeper/replica/common/client_names.hpp"
#include "zookeeper/replica/front/common/close_reason.hpp"
#include "zookeeper/tree/watches/watch_table.hpp"

namespace quorate::replica {

struct Connection;

// The connection that a session has to a front, or the last one that it had.
struct SessionClient {
  SessionId session{};
  std::uint32_t generation = 0;  // The session's generation on this connection. It rises with each reconnect.
  ClientNames names = {};
  std::uint16_t port = 0;
  MonoTime opened{};
  MonoTime heard{};  // The time of the latest request or ping.
  std::uint64_t requests = 0;
  tree::WatcherId watcher{};  // Valid only while the connection is open.
  std::optional<MonoTime> closed = {};
  // Why the server closed the connection; `none` if the client or the network did.
  CloseReason reason = CloseReason::none;
};

[[nodiscard]] SessionClient client_of(const Connection& connection);

// Records the latest connections that ended without a closeSession. When such a session expires, the record shows the
// client's address and when it was last heard from.
class Disconnects {
 public:
  static constexpr std::size_t records_max = 2048;

  void record(const Connection& connection, CloseReason reason, MonoTime now);
  // Appends the latest record of each of `sessions`, which must be sorted.
  void find(std::span<const SessionId> sessions, std::vector<SessionClient>& into) const;

 private:
  Ring<SessionClient> records_;
};

}  // namespace quorate::replica
