#pragma once

#include <quorate/client.hpp>

#include "programs/cli/connect/cluster_target.hpp"

namespace quorate::cli::znodes {

// What a dump has to know about the server that it reads (KE-801).
struct SourceServer {
  // The server is known to be Quorate or ZooKeeper, whose sequence counters can be computed from a Stat.
  bool has_exact_counters = false;
  bool serves_clickhouse = false;  // It is ClickHouse Keeper, or offers Keeper's extensions.
  bool is_quorate = false;
};

// Errors: those of the client.
[[nodiscard]] zk::Result<SourceServer> identify_source(zk::Client& client, const ClusterTarget& target);

}  // namespace quorate::cli::znodes
