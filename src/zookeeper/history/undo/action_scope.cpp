#include "zookeeper/history/undo/action_scope.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>

#include "support/base/text.hpp"
#include "zookeeper/history/entries.hpp"

namespace quorate::history {
namespace {

// What one request has done within a path.
struct Transaction {
  std::int64_t zxid = 0;
  std::int64_t time_ms = 0;
  Session session{};
  std::string top{};
  std::optional<zk::ChangeType> type{};  // Empty if its changes have several types. Raised counters do not count.
};

// Visits the requests within the scope's path and after its point, oldest first.
zk::Result<void> visit_transactions(const PageSource& pages, const UndoScope& scope, std::int64_t now,
                                    const std::function<void(const Transaction&)>& visit) {
  Transaction open;
  for (zk::Position from{scope.to + 1}; from.zxid <= now;) {
    const zk::Result<zk::ChangePage> page = pages(scope.path, {.recursive = true, .from = from, .with_tokens = true});
    if (!page) {
      return std::unexpected(page.error());
    }
    if (const zk::Result<void> unbroken = check_unbroken(scope.path, from, *page); !unbroken) {
      return std::unexpected(unbroken.error());
    }
    for (const zk::Change& change : page->changes) {
      if (change.cause != zk::ChangeCause::request || change.position.zxid > now) {
        continue;
      }
      if (change.position.zxid != open.zxid) {
        if (open.zxid != 0) {
          visit(open);
        }
        open = {change.position.zxid, change.time_ms, Session::of(change), change.path, change.type};
      }
      open.session.narrow(Session::of(change));
      open.top.resize(common_top(open.top, change.path).size());
      if (open.type != change.type && change.type != zk::ChangeType::counter_raised) {
        open.type.reset();
      }
    }
    from = page->next;
  }
  if (open.zxid != 0) {
    visit(open);
  }
  return {};
}

bool is_recursive_kind(std::optional<zk::ChangeType> type) {
  return type == zk::ChangeType::deleted || type == zk::ChangeType::acl_changed;
}

}  // namespace

zk::Result<UndoScope> scope_of_action(const PageSource& pages, const UndoScope& scope, std::int64_t zxid,
                                      std::int64_t now) {
  if (scope.through || scope.only || !scope.moved_to.empty()) {
    return zk::error(
        zk::Code::bad_arguments,
        "an action decides the end of the range, the kind of changes and the other end of a move by itself");
  }
  Transaction first;
  Transaction last;
  zk::Result<void> read = visit_transactions(pages, scope, std::min(zxid, now), [&](const Transaction& each) {
    first = first.zxid == 0 ? each : first;
    last = each;
  });
  if (read && last.zxid != zxid) {
    read = zk::error(zk::Code::bad_arguments, hex_id(zxid) + " is no request that has changed " + scope.path);
  } else if (read && !scope.session.is(last.session).value_or(true)) {
    read = zk::error(zk::Code::bad_arguments, hex_id(zxid) + " is a request of session " + last.session.text());
  }
  if (!read) {
    return std::unexpected(read.error());
  }
  UndoScope action{.path = scope.path, .to = zxid - 1, .through = zxid, .session = last.session};
  // A printed command states both ends of the range.
  if (first.zxid == scope.to + 1 && first.zxid < zxid && first.session.key() == last.session.key() &&
      first.type == zk::ChangeType::created && last.type != zk::ChangeType::data_changed) {
    if (last.type != zk::ChangeType::deleted && first.top == scope.path) {
      action.to = scope.to;
      return action;
    }
    if (last.type == zk::ChangeType::deleted && !overlaps(first.top, true, last.top)) {
      return UndoScope{
          .path = last.top, .to = scope.to, .through = zxid, .session = last.session, .moved_to = first.top};
    }
  }
  if (!is_recursive_kind(last.type)) {
    return action;
  }
  // Add the session's earlier deletes or ACL changes, back to a long pause.
  action.only = last.type;
  std::optional<std::int64_t> previous_ms;
  read = visit_transactions(pages, scope, zxid, [&](const Transaction& each) {
    if (each.session.key() == last.session.key() && each.type == last.type) {
      action.to = !previous_ms || each.time_ms - *previous_ms > entry_pause_ms_max ? each.zxid - 1 : action.to;
      action.session.narrow(each.session);
      previous_ms = each.time_ms;
    }
  });
  return read ? zk::Result<UndoScope>(action) : std::unexpected(read.error());
}

}  // namespace quorate::history
