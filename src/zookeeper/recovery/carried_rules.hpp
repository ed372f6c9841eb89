#pragma once

// Carries the restrictions that a recovery knows into the first state of its new cluster.

#include <cstdint>
#include <string>
#include <vector>

#include "zookeeper/recovery/rule_commands.hpp"
#include "zookeeper/recovery/rule_log.hpp"
#include "zookeeper/replica/survivor.hpp"

namespace quorate::recovery {

// Returns the steps after which `kept` permits nothing that it or `latest` denies. Each one is for
// AccessTable::replay(). Error: refused, if the rules would not fit into a table.
Result<RuleSteps> restrictions_between(const tree::AccessTable& kept, const tree::AccessTable& latest);

// Returns the newest rules that `known` shows, starting from the rules `kept` of the data that ends at `end`. It has
// the same error.
Result<tree::AccessTable> latest_rules(const tree::AccessTable& kept, const formats::DataEnd& end,
                                       std::vector<KnownRules> known);

struct CarriedRules {
  std::uint64_t digest = 0;  // It is 0 if nothing was carried over, and otherwise identifies the result.
  std::string text{};        // Whole lines about what was carried over, and what is lost.
};

// Adds the restrictions in `known` to `survivor`, whose data ends at `end`. After an error, it is unchanged.
Result<CarriedRules> carry_restrictions(storage::Disk& disk, replica::Survivor& survivor, const formats::DataEnd& end,
                                        const std::vector<KnownRules>& known);

}  // namespace quorate::recovery
