#pragma once

#include "programs/server/config/config.hpp"
#include "zookeeper/admin/cluster/reports.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::server {

// Collects this server's facts for `quorate doctor`, except those that MachineProbe finds. Main loop only.
[[nodiscard]] admin::Checkup checkup_of(const Config& config, const replica::Replica& replica);

}  // namespace quorate::server
