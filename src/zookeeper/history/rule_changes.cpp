#include "zookeeper/history/rule_changes.hpp"

#include <algorithm>
#include <utility>

#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"

namespace quorate::history {

zk::Result<RuleChanges> read_rule_changes(const PageSource& pages, Range range) {
  RuleChanges found;
  for (zk::Position from{range.after + 1}; from.zxid <= range.through;) {
    zk::Result<zk::ChangePage> page = pages(std::string(wire::rules_path), {.with_data = true, .from = from});
    if (!page) {
      return std::unexpected(page.error());
    }
    if (page->is_incomplete || page->state == zk::ChangePage::State::not_kept) {
      if (found.unknown.empty() || found.unknown.back().through < from.zxid - 1) {
        found.unknown.push_back({.after = from.zxid - 1});
      }
      found.unknown.back().through = std::min(range.through, page->next.zxid - 1);
    }
    for (zk::Change& change : page->changes) {
      if (!tree::AccessTable::fault_of({.rule = rule_change_of(change).rule, .removes = true}).empty()) {
        return zk::error(zk::Code::system_error, "the history holds a malformed rule");
      }
      if (change.position.zxid <= range.through) {
        found.changes.push_back(std::move(change));
      }
    }
    if (found.changes.size() > RuleChanges::count_max) {
      return zk::error(zk::Code::limit_reached, "the history holds more than a million changes of rules");
    }
    if (page->state == zk::ChangePage::State::at_end || std::exchange(from, page->next) >= page->next) {
      break;
    }
  }
  return found;
}

tree::AccessChange rule_change_of(const zk::Change& change) {
  const std::optional<zk::ZnodeImage>& image = change.after ? change.after : change.before;
  return wire::decode_access_change(image ? ByteView(image->data) : ByteView()).value_or(tree::AccessChange{});
}

std::string ranges_text(const std::vector<Range>& ranges) {
  return list_of(ranges, [](const Range& each) { return hex_id(each.after + 1) + ".." + hex_id(each.through); });
}

}  // namespace quorate::history
