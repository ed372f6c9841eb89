#pragma once

// Which cluster a server is meant to be in, as its operator has said.

#include <cstdint>
#include <memory>
#include <vector>

#include "base/ids.hpp"
#include "formats/server_line.hpp"

namespace quorate::host {

// Server lines that may change while the server runs. Any thread may ask.
class ServerLineSource {
 public:
  virtual ~ServerLineSource() = default;
  // The lines in force, ascending by id. They lack this server's own once it is to leave.
  [[nodiscard]] virtual std::vector<formats::ServerLine> lines() const = 0;
  // The same, but always with the line that this server was started with, which a restart within the process needs.
  [[nodiscard]] virtual std::vector<formats::ServerLine> lines_for_start() const = 0;
};

struct ClusterOptions {
  // The server lines, ascending by id; empty: this server runs alone. They found a cluster and locate its members
  // who is one, its log says (design chapter 5).
  std::vector<formats::ServerLine> servers;
  bool listens_everywhere = false;                  // quorumListenOnAllIPs
  bool reconfig_moves = true;                       // reconfigMovesServers
  bool allows_single_voter = false;                 // standaloneEnabled=false
  bool is_told_to_found = false;                    // `quorate serve --found`
  bool only_joins = false;                          // It never helps to found an empty cluster.
  std::int64_t heartbeat_ms = 100;                  // T_hb of the Raft rules.
  std::int64_t election_ms = 1000;                  // T_el
  std::shared_ptr<const ServerLineSource> watcher;  // Null if the lines cannot change.

  [[nodiscard]] bool is_alone() const { return servers.empty(); }
  // Null if no line has this id.
  [[nodiscard]] const formats::ServerLine* find(NodeId id) const;
  // Whether the server would get other lines if it started again.
  [[nodiscard]] bool has_new_lines() const;
};

}  // namespace quorate::host
