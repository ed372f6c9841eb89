#include "programs/server/admin_port/status/front_report.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/tree/watches/watch_table.hpp"

namespace quorate::server {

void FrontReport::add(replica::Front& front, const ClientPort& port) {
  if (std::exchange(is_first_, false)) {
    stats_ = front.stats();
  } else {
    stats_.add(front.stats());
  }
  watch_count_ += front.watches().watch_count();
  drop_probability_ = std::max(drop_probability_, front.connection_drop_probability());
  if (parts_.metrics) {
    watch_bytes_ += front.watches().bytes();  // This walks all connections, so it is done only on request.
  }
  if (parts_.watch_summary) {  // A path counts once for each loop that watches it.
    watch_summary_.watchers += front.watches().data_watcher_count();
    watch_summary_.paths += front.watches().data_path_count();
    watch_summary_.watches += front.watches().data_watch_count();
  }
  if (parts_.connections) {
    const auto encrypted = port.encrypted_clients();
    front.for_each_connection([&](const replica::ConnectionInfo& info) {
      add_connection(info, front.config().handshake_timeout_ms, encrypted.contains({info.ip, info.port}));
    });
  }
  if (parts_.watches) {
    add_watches(front);
  }
}

void FrontReport::move_into(admin::Snapshot& into) {
  admin::ServerStatus& server = into.server;
  const replica::LatencySpan& latency = stats_.since_reset.latency;
  server.latency = {.count = latency.count,
                    .sum_us = latency.sum_us,
                    .minimum_us = latency.minimum_us,
                    .maximum_us = latency.maximum_us};
  server.packets_received = stats_.since_reset.traffic.packets_received;
  server.packets_sent = stats_.since_reset.traffic.packets_sent;
  server.connections = stats_.connections;
  server.outstanding = stats_.outstanding;
  server.response_sizes = {
      .last = stats_.reply_bytes_last, .minimum = stats_.reply_bytes_min, .maximum = stats_.reply_bytes_max};
  server.watches = watch_count_;
  server.connection_drop_probability = drop_probability_;
  server.memory.watch_bytes = watch_bytes_;
  into.watch_summary = watch_summary_;
  into.connections = std::move(connections_);
  into.omitted.connections = connection_budget_.is_spent();
  into.watches = std::move(watches_);
  into.omitted.watches = watch_budget_.is_spent();
}

WallTime FrontReport::wall_of(MonoTime time) const {
  return WallTime{raw(wall_) - elapsed_us(time, now_) / 1000};
}

void FrontReport::add_connection(const replica::ConnectionInfo& info, std::int32_t handshake_timeout_ms,
                                 bool is_secure) {
  if (!connection_budget_.spend(info.ip.size() + 160)) {
    return;
  }
  admin::ConnectionStatus status{.peer = host_and_port(info.ip, info.port),
                                 .reading = info.wants_input,
                                 .writing = info.has_output,
                                 .queued = info.queued,
                                 .received = info.traffic.packets_received,
                                 .sent = info.traffic.packets_sent,
                                 .session = std::nullopt};
  status.is_secure = is_secure;
  status.opened = wall_of(info.opened);
  status.expires = wall_of(after_ms(info.opened, handshake_timeout_ms));
  if (info.session != SessionId{}) {
    status.expires = wall_of(after_ms(now_, info.timeout_ms));
    status.session = admin::ConnectionStatus::Session{
        .id = info.session,
        .last_operation = info.last_operation,
        .established = status.opened,
        .timeout_ms = info.timeout_ms,
        .last_xid = info.last_xid,
        .last_zxid = info.last_zxid,
        .response_ms = raw(info.last_reply) / 1000,
        .last_latency_us = static_cast<std::uint64_t>(std::max<std::int64_t>(info.last_latency_us, 0)),
        .latency = {.count = info.latency_count,
                    .sum_us = static_cast<std::uint64_t>(info.latency_sum_us),
                    .minimum_us = static_cast<std::uint64_t>(info.latency_min_us),
                    .maximum_us = static_cast<std::uint64_t>(info.latency_max_us)}};
  }
  connections_.push_back(std::move(status));
}

void FrontReport::add_watches(replica::Front& front) {
  constexpr std::size_t paths_a_slice = 256;
  std::unordered_map<std::uint32_t, SessionId> sessions;
  front.for_each_connection(
      [&sessions](const replica::ConnectionInfo& info) { sessions.emplace(info.watcher, info.session); });
  std::uint32_t cursor = 0;
  do {
    cursor =
        front.watches().walk_data_watches(cursor, paths_a_slice, [&](std::string_view path, tree::WatcherId watcher) {
          const auto owner = sessions.find(static_cast<std::uint32_t>(watcher));
          if (owner != sessions.end() && watch_budget_.spend(path.size() + 24)) {
            watches_.push_back({.session = owner->second, .path = std::string(path)});
          }
        });
  } while (cursor != 0 && !watch_budget_.is_spent());
}

}  // namespace quorate::server
