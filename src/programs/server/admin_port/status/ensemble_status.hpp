#pragma once

// The status that a cluster member reports about its role and its peers (operations 2.4, 2.5, 2.9).

#include "programs/server/config/config.hpp"
#include "replicated_log/host/peers/peer_service.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/admin/status.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::server {

[[nodiscard]] admin::Role role_in(const replica::Replica& replica);
[[nodiscard]] bool has_contact(const replica::Replica& replica, const ClusterConfig& cluster, MonoTime now);
// Whether this server has caught up and had recent contact with a leader. It stays true during a quick leader change.
[[nodiscard]] bool has_service(const replica::Replica& replica, const ClusterConfig& cluster, MonoTime now);
[[nodiscard]] admin::EnsembleStatus ensemble_status(const replica::Replica& replica, const host::PeerService& peers,
                                                    const ClusterConfig& cluster, MonoTime now);
[[nodiscard]] admin::ConfigurationStatus::Ensemble ensemble_configuration(const replica::Replica& replica,
                                                                          const Config& config);

}  // namespace quorate::server
