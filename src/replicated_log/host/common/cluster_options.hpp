#pragma once

// The operator's settings for the cluster that a server should belong to.

#include <cstdint>
#include <memory>
#include <vector>

#include "replicated_log/formats/server_line.hpp"
#include "support/base/ids.hpp"
#include "support/base/quorum_system.hpp"

namespace quorate::host {

// Supplies the server list (the `server.N` lines) if it can change while the server runs. Thread-safe.
class ServerLineSource {
 public:
  virtual ~ServerLineSource() = default;
  // Returns the current server lines, sorted by id. This server is missing from them if it should leave the cluster.
  [[nodiscard]] virtual std::vector<formats::ServerLine> lines() const = 0;
  // Like lines(), but always includes the line that this server had when it started, because the server cannot restart
  // in-process without a line of its own.
  [[nodiscard]] virtual std::vector<formats::ServerLine> lines_for_start() const = 0;
  // Returns the current groups and weights.
  [[nodiscard]] virtual QuorumGroups groups() const = 0;
};

class ReportExchange;

struct ClusterOptions {
  // The server lines, sorted by id, or empty for a standalone server. They are used to bootstrap a cluster and to
  // locate its members. The membership itself comes from the log (design chapter 5).
  std::vector<formats::ServerLine> servers;
  bool listens_everywhere = false;                  // quorumListenOnAllIPs
  bool reconfig_moves = true;                       // reconfigMovesServers
  bool allows_single_voter = false;                 // standaloneEnabled=false
  bool is_told_to_found = false;                    // Forces a bootstrap (`quorate serve --found`).
  bool only_joins = false;                          // This server never takes part in bootstrapping an empty cluster.
  std::int64_t heartbeat_ms = 100;                  // The heartbeat interval, T_hb in the Raft rules.
  std::int64_t election_ms = 1000;                  // The election timeout, T_el.
  std::shared_ptr<const ServerLineSource> watcher;  // Supplies updates of `servers`. Null if the list is fixed.
  bool trusts_empty = true;                         // db.autocreate
  std::shared_ptr<ReportExchange> report_exchange = nullptr;  // Null in a library member, which exchanges no reports.
  QuorumGroups groups = {};                                   // The group and weight lines.
  std::int64_t leader_return_ms = 0;                          // leaderReturnDelay

  [[nodiscard]] bool is_alone() const { return servers.empty(); }
  // Null if no line has this id.
  [[nodiscard]] const formats::ServerLine* find(NodeId id) const;
  // Returns whether the server ids or the groups that are listed now differ from those here.
  [[nodiscard]] bool has_new_lines() const;
};

}  // namespace quorate::host
