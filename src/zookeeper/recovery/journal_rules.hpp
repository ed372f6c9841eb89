#pragma once

// What a recovery learns about access rules from a journal.

#include <cstdint>
#include <string>

#include "support/base/result.hpp"
#include "zookeeper/history/rule_changes.hpp"
#include "zookeeper/journal/journal.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::recovery {

// The errors are those of history::read_rule_changes().
zk::Result<history::RuleChanges> read_rules(journal::Journal& journal, history::Range range);

// Changes the rules of `tree` from those of the zxid `from` to those of `to`, in either direction. Returns a line of
// warning if the journal cannot show that it holds all changes between the two. Errors: corrupt.
Result<std::string> move_rules(journal::Journal& journal, tree::Tree& tree, std::int64_t from, std::int64_t to);

}  // namespace quorate::recovery
