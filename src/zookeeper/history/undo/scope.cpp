#include "zookeeper/history/undo/scope.hpp"

#include "support/base/text.hpp"
#include "zookeeper/history/entry_reader.hpp"

namespace quorate::history {

std::vector<std::string> UndoScope::tops() const {
  return moved_to.empty() ? std::vector{path} : std::vector{path, moved_to};
}

bool UndoScope::has_path(std::string_view changed) const {
  return is_within(changed, path) || (!moved_to.empty() && is_within(changed, moved_to));
}

Selected UndoScope::selects(const zk::Change& change) const {
  const std::int64_t zxid = change.position.zxid;
  const bool has_type =
      moved_to.empty() ? change.type == only.value_or(change.type) : !change.after || is_within(change.path, moved_to);
  // Changes that the servers made on their own are selected only if the scope has no filter.
  const bool is_everything = !through && !session.is_known() && !only && moved_to.empty();
  if (zxid <= to || zxid > through.value_or(zxid) || !has_path(change.path) || !has_type ||
      (change.cause != zk::ChangeCause::request && !is_everything)) {
    return Selected::no;
  }
  const std::optional<bool> is_own = session.is_known() ? session.is(Session::of(change)) : true;
  if (!is_own.has_value()) {
    // The author is hidden. If the scope is a single transaction, no other session can be involved.
    return through == to + 1 ? Selected::yes : Selected::uncertain;
  }
  return *is_own ? Selected::yes : Selected::no;
}

zk::Result<void> UndoScope::validate() const {
  if (through && *through <= to) {
    return zk::error(zk::Code::bad_arguments,
                     "the range is empty: its end " + hex_id(*through) + " is not after " + hex_id(to));
  }
  if (!moved_to.empty() && overlaps(moved_to, true, path)) {
    return zk::error(zk::Code::bad_arguments, "one end of a move cannot be within the other");
  }
  if (!moved_to.empty() && only) {
    return zk::error(zk::Code::bad_arguments, "a move cannot be limited to one kind of change");
  }
  return {};
}

std::string UndoScope::text() const {
  std::string all = "the move of " + path + " to " + moved_to;
  if (moved_to.empty()) {
    const std::string_view kind = only == zk::ChangeType::acl_changed ? "ACL changes"
                                  : only                              ? kind_word(*only)
                                                                      : "changes";
    all = "the " + std::string(kind) + " within " + path;
  }
  all += session.is_known() ? " by session " + session.text() : " by any session";
  if (!through) {
    return all + " after " + hex_id(to);
  }
  return all + " in " + (*through > to + 1 ? hex_id(to + 1) + ".." : "") + hex_id(*through);
}

std::string counted_things(std::size_t count, std::string_view noun) {
  return std::to_string(count) + " " + std::string(noun) + (count == 1 ? "" : "s");
}

}  // namespace quorate::history
