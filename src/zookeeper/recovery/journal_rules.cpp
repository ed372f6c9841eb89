#include "zookeeper/recovery/journal_rules.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "support/base/display/visible.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::recovery {

zk::Result<history::RuleChanges> read_rules(journal::Journal& journal, history::Range range) {
  const auto pages = [&](const std::string& path, const zk::ChangeQuery& query) {
    return journal.find({.path = path, .query = query}, {.applied = range.through, .resumes = range.through + 1});
  };
  return history::read_rule_changes(pages, range);
}

Result<std::string> move_rules(journal::Journal& journal, tree::Tree& tree, std::int64_t from, std::int64_t to) {
  zk::Result<history::RuleChanges> found = read_rules(journal, {std::min(from, to), std::max(from, to)});
  if (!found) {
    return failure(ErrorCode::corrupt, found.error().message);
  }
  const bool goes_back = to < from;
  if (goes_back) {
    std::ranges::reverse(found->changes);
  }
  for (const zk::Change& change : found->changes) {
    tree::AccessChange step = history::rule_change_of(change);
    step.removes = step.removes != goes_back;
    if (tree.put_back_rule(step) != tree::Status::ok) {
      return failure(ErrorCode::corrupt,
                     "the journal does not fit the backup where it " + visible_text(describe(step)));
    }
  }
  if (found->unknown.empty()) {
    return std::string();
  }
  return fmt::format(
      "warning: a release before 0.6.0 wrote the journal within the zxids {}, and did not record changes of access "
      "rules. "
      "Grants, closed paths, operators and revocations of that time may {}. Check quorate access list before clients "
      "connect\n",
      history::ranges_text(found->unknown), goes_back ? "still apply" : "be missing");
}

}  // namespace quorate::recovery
