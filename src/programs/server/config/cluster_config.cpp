#include "programs/server/config/cluster_config.hpp"

#include <algorithm>
#include <cstddef>
#include <map>

#include "replicated_log/raft/common/configuration_limits.hpp"
#include "replicated_log/raft/common/quorum.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "support/base/limits.hpp"

namespace quorate::server {

// The leader adds half an election timeout to each session's expiry, so waiting that long puts no lock at risk.
std::int64_t ClusterConfig::silence_ms_min() const {
  return std::min(3 * heartbeat_ms, election_ms / 2);
}

// Up to two election timeouts pass before this server campaigns, and two more at the lowest priority. One more
// is allowed for collecting the votes.
std::int64_t ClusterConfig::election_ms_max() const {
  return (3 * election_ms) + (2 * election_ms * (raft::priority_default - priority) / raft::priority_default);
}

std::vector<ListFault> faults_of(const std::vector<formats::ServerLine>& lines) {
  std::vector<ListFault> faults;
  std::map<std::pair<std::string_view, std::uint16_t>, std::uint64_t> places;
  std::size_t count = 0;
  std::size_t voters = 0;
  for (const formats::ServerLine& line : lines) {
    if (line.id > server_id_max) {
      faults.push_back({line.id, "the server id must be 0 to " + std::to_string(server_id_max)});
    }
    if (++count == limits::servers_max + 1) {
      faults.push_back({line.id, "a cluster has at most " + std::to_string(limits::servers_max) + " servers"});
    }
    if (formats::canonical_value(line).size() > raft::address_bytes_max) {
      faults.push_back({line.id, "a server line has at most " + std::to_string(raft::address_bytes_max) +
                                     " bytes, with the role of each address written out"});
    }
    for (const formats::ServerAddress& address : line.addresses) {
      const auto [place, is_new] = places.try_emplace({address.host, address.quorum_port}, line.id);
      if (!is_new) {
        faults.push_back({line.id, "server." + std::to_string(line.id) + " and server." +
                                       std::to_string(place->second) + " have the same address " + address.host + ":" +
                                       std::to_string(address.quorum_port)});
      }
    }
    voters += line.observer ? 0U : 1U;
    if (!line.observer && voters == raft::voters_max + 1) {
      faults.push_back({line.id, "more than " + std::to_string(raft::voters_max) +
                                     " servers would vote; make the rest observers with host:port:port:observer"});
    }
  }
  return faults;
}

}  // namespace quorate::server
