#pragma once

// What the doctor does and says about servers that wait beside the cluster which has replaced theirs, and about
// restored servers that wait beside newer members.

#include <optional>
#include <string>
#include <vector>

#include "zookeeper/recovery/diagnosis/next_step.hpp"

namespace quorate::recovery {

// If the operator keeps the first side, and an intact quorum of it waits only because it was replaced, returns the step
// that sets the replacement aside. The old cluster then goes on with its sessions.
[[nodiscard]] std::optional<Step> give_up_replacement(const ServerReports& reports, const std::vector<Side>& sides);

// Says which servers wait for either reason. The text is empty, or ends with a blank.
[[nodiscard]] std::string describe_superseded(const ServerReports& reports);

}  // namespace quorate::recovery
