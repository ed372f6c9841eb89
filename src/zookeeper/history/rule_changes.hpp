#pragma once

#include <string>
#include <vector>

#include "zookeeper/history/pages.hpp"
#include "zookeeper/tree/common/access_rule.hpp"

namespace quorate::history {

// The changes of access rules within a range of the history.
struct RuleChanges {
  static constexpr std::size_t count_max = 1'000'000;

  std::vector<zk::Change> changes{};  // Oldest first.
  // Changes may be missing within these ranges, because of a gap, or because a release before 0.6.0 has recorded them.
  std::vector<Range> unknown{};
};

// Reads up to the end of the range or of the history. Errors: those of `pages`, system_error for a malformed rule, and
// limit_reached.
[[nodiscard]] zk::Result<RuleChanges> read_rule_changes(const PageSource& pages, Range range);
// Returns the rule that one of those changes has added or removed. The views point into `change`.
[[nodiscard]] tree::AccessChange rule_change_of(const zk::Change& change);
// Returns a text such as "0x5..0x9, 0x20..0x31".
[[nodiscard]] std::string ranges_text(const std::vector<Range>& ranges);

}  // namespace quorate::history
