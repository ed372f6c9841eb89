#pragma once

#include "zookeeper/replica/front/common/front_stats.hpp"
#include "zookeeper/replica/front/connections/connection.hpp"

namespace quorate::replica {

// Returns the details that `cons` and the console show for an open connection. The result points into the connection.
[[nodiscard]] inline ConnectionInfo info_of(const Connection& connection, bool wants_input) {
  const Connection::Stats& counted = connection.stats;
  return {.ip = connection.ip,
          .port = connection.port,
          .queued = connection.writes.unanswered.size(),
          .traffic = counted.traffic,
          .wants_input = wants_input,
          .has_output = !connection.output.empty(),
          .session = connection.session.id,
          .last_operation = counted.last_operation,
          .opened = connection.opened,
          .timeout_ms = connection.session.timeout_ms,
          .last_xid = counted.last_xid,
          .last_zxid = connection.last_zxid,
          .last_reply = counted.last_reply,
          .last_latency_us = counted.last_latency_us,
          .latency_min_us = static_cast<std::int64_t>(counted.latency.minimum_us),
          .latency_max_us = static_cast<std::int64_t>(counted.latency.maximum_us),
          .latency_sum_us = static_cast<std::int64_t>(counted.latency.sum_us),
          .latency_count = counted.latency.count,
          .watcher = connection.self.slot,
          .credentials = connection.is_serving() ? connection.credentials() : tree::CredentialsView()};
}

}  // namespace quorate::replica
