#pragma once

// `quorate status` and `quorate members list`: they ask every member about itself. They need only the four-letter words
// srvr and clid, which every whitelist allows.

#include <memory>
#include <string>

#include "programs/cli/connect/cluster_target.hpp"
#include "zookeeper/client/io/tls_connector.hpp"

namespace quorate::cli::status {

// Returns the exit code: 1 if the cluster has no quorum, if the quorum depends on voters that other voters'
// configuration files no longer list, or if the servers belong to different clusters.
[[nodiscard]] int run_status(const ConnectionOptions& connection, bool json);

// Prints the members in `config`, the text of /zookeeper/config. Members without a client port in `config` are reached
// at the addresses in `target`, if possible. `tls` is null for plaintext.
void list_members(const ClusterTarget& target, const std::shared_ptr<const client::TlsConnector>& tls,
                  const std::string& config, bool json);

}  // namespace quorate::cli::status
