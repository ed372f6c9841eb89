#pragma once

#include <functional>

#include "programs/server/admin_port/cluster/cluster_monitor.hpp"
#include "zookeeper/replica/common/owners.hpp"
#include "zookeeper/replica/front/common/history_request.hpp"

namespace quorate::server {

// Answers a getAccess that asks what a change of rules would do. The answer is the error that the change would
// get, or else the clients of all members that it would shut out. Main loop only.
void try_access_change(const replica::HistoryRequest& request, replica::Replica& replica, const replica::Owners& owners,
                       ClusterMonitor& cluster, const std::function<void(replica::HistoryAnswer)>& reply);

}  // namespace quorate::server
