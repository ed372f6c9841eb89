#pragma once

// How a server takes part in a cluster, as its configuration says (operations 1.2, 1.5).

#include <cstdint>
#include <string>
#include <vector>

#include "replicated_log/formats/server_line.hpp"
#include "replicated_log/host/common/cluster_options.hpp"

namespace quorate::server {

struct ClusterConfig : host::ClusterOptions {
  unsigned priority = 100;  // Below 100, this server prefers that others lead.
  std::int64_t catch_up_ms = 30'000;
  std::int64_t leader_silence_ms = 15'000;
  std::string watched_file;  // Holds the server lines that `watcher` follows; empty without reloadServerLines.

  // the shortest silence of the leader that counts as lost contact, however short the tick is.
  [[nodiscard]] std::int64_t silence_ms_min() const;
  // how long a healthy cluster may be without a leader.
  [[nodiscard]] std::int64_t election_ms_max() const;
};

// An error in a server line, with the id of that server.
struct ListFault {
  std::uint64_t server = 0;
  std::string text;
};
// Returns the errors that keep these servers from forming a cluster. `lines` must be sorted by id.
std::vector<ListFault> faults_of(const std::vector<formats::ServerLine>& lines);

}  // namespace quorate::server
