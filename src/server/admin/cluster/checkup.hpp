#pragma once

#include "admin/cluster/reports.hpp"
#include "replica/replica.hpp"
#include "server/config/config.hpp"

namespace quorate::server {

// Collects this server's facts for `quorate doctor`, except those that MachineProbe finds. Main loop only.
[[nodiscard]] admin::Checkup checkup_of(const Config& config, const replica::Replica& replica);

}  // namespace quorate::server
