#pragma once

// Turns lost changes of access rules into the commands that repeat them.

#include <cstdint>
#include <string>
#include <vector>

#include "replicated_log/formats/peer/server_report.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::recovery {

using RuleSteps = std::vector<formats::RuleStep>;

// Returns the steps after `zxid` that are needed to get from the rules of that moment to the last ones.
[[nodiscard]] RuleSteps net_steps_after(const RuleSteps& steps, std::uint64_t zxid);
// Returns the last step of each rule, if it takes access away. Use it where the steps may not be lost at all: a grant
// must not be repeated on a guess, because the data that is kept may have removed it since.
[[nodiscard]] RuleSteps last_restrictions(const RuleSteps& steps);

// Returns two indented lines for each step: what it did, and its command. Each line begins with a newline.
[[nodiscard]] std::string list_commands(const RuleSteps& steps);

// Returns whole lines about the changes in `log` that the rules `kept`, which are those of `zxid`, lack.
[[nodiscard]] std::string describe_lost_rules(const formats::RuleLog& log, const tree::AccessTable& kept,
                                              std::uint64_t zxid);
// Returns whole lines about the latest restrictions in data that is set aside for a cluster with unknown rules.
[[nodiscard]] std::string describe_latest_restrictions(const formats::RuleLog& log);

}  // namespace quorate::recovery
