#include "zookeeper/replica/front/connections/session_clients.hpp"

#include <algorithm>
#include <utility>

#include "zookeeper/replica/front/connections/connection.hpp"

namespace quorate::replica {

SessionClient client_of(const Connection& connection) {
  return {.session = connection.session.id,
          .generation = connection.session.generation,
          .names = client_names(connection.credentials()),
          .port = connection.port,
          .opened = connection.opened,
          .heard = connection.queued.touched,
          .requests = connection.stats.traffic.packets_received,
          .watcher = connection.watcher()};
}

void Disconnects::record(const Connection& connection, CloseReason reason, MonoTime now) {
  if (connection.phase != Phase::serving || connection.session.is_read_only || reason == CloseReason::session_closed) {
    return;
  }
  if (records_.size() == records_max) {
    records_.pop_front();
  }
  SessionClient client = client_of(connection);
  client.closed = now;
  client.reason = reason;
  records_.push_back(std::move(client));
}

void Disconnects::find(std::span<const SessionId> sessions, std::vector<SessionClient>& into) const {
  std::vector<bool> is_found(sessions.size());
  for (std::size_t i = records_.size(); i > 0; --i) {
    const SessionClient& client = records_[i - 1];
    const auto place = static_cast<std::size_t>(std::ranges::lower_bound(sessions, client.session) - sessions.begin());
    if (place < sessions.size() && sessions[place] == client.session && !is_found[place]) {
      is_found[place] = true;
      into.push_back(client);
    }
  }
}

}  // namespace quorate::replica
