#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "zookeeper/replica/front/common/front_config.hpp"
#include "zookeeper/replica/front/connections/connection_table.hpp"

namespace quorate::replica {

// Passes getChanges requests to the I/O code, which reads the journal, and sends the answers to the clients (H-401).
// A getAccess that asks for the effect of a change takes the same way.
//
// A request stays at the start of its connection's input until the answer arrives. This keeps the session's requests in
// order, and allows only one pending getChanges per connection. The reply is written in a later serve(), so that it
// follows the watch events for the changes that it contains.
class HistoryReads {
 public:
  HistoryReads(const FrontConfig& config, ConnectionTable& table) : config_(config), table_(table) {}

  // Appends the reply to the connection's output. Returns false if the answer has not arrived yet. The caller then
  // passes the same request again when the connection is ready.
  [[nodiscard]] bool execute(Connection& connection, std::int32_t xid, Zxid zxid, ByteView body, bool is_access_trial);
  [[nodiscard]] std::vector<HistoryRequest> take_requests() { return std::exchange(requests_, {}); }
  void answer(ConnectionRef ref, HistoryAnswer answer);

 private:
  const FrontConfig& config_;
  ConnectionTable& table_;
  std::vector<HistoryRequest> requests_;
};

}  // namespace quorate::replica
