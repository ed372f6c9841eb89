#include "history/undo/scope.hpp"

#include "base/text.hpp"

namespace quorate::history {

std::vector<std::string> UndoScope::tops() const {
  return moved_to.empty() ? std::vector{path} : std::vector{path, moved_to};
}

bool UndoScope::has_path(std::string_view changed) const {
  return is_within(changed, path) || (!moved_to.empty() && is_within(changed, moved_to));
}

bool UndoScope::has(std::int64_t zxid, zk::ChangeType type, std::string_view changed) const {
  if (zxid <= to || zxid > through.value_or(zxid) || !has_path(changed)) {
    return false;
  }
  return moved_to.empty() ? type == only.value_or(type)
                          : type == zk::ChangeType::deleted || is_within(changed, moved_to);
}

Selected UndoScope::selects(const zk::Change& change) const {
  // Changes that the servers made on their own are selected only if the scope has no filter.
  const bool is_everything = !through && !session && !only && moved_to.empty();
  if (!has(change.position.zxid, change.type, change.path) ||
      (change.cause != zk::ChangeCause::request && !is_everything)) {
    return Selected::no;
  }
  if (session && !change.author) {
    // The author is hidden. If the scope is a single transaction, no other session can be involved.
    return through == to + 1 ? Selected::yes : Selected::uncertain;
  }
  return !session || change.author->session_id == session ? Selected::yes : Selected::no;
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
    all = (!only                             ? "the changes within "
           : only == zk::ChangeType::deleted ? "the deletes within "
                                             : "the ACL changes within ") +
          path;
  }
  all += session ? " by session " + hex_id(*session) : " by any session";
  if (!through) {
    return all + " after " + hex_id(to);
  }
  return all + " in " + (*through > to + 1 ? hex_id(to + 1) + ".." : "") + hex_id(*through);
}

std::string_view only_word(zk::ChangeType type) {
  return type == zk::ChangeType::deleted ? "deletes" : "acls";
}

std::optional<zk::ChangeType> parse_only(std::string_view word) {
  for (const zk::ChangeType type : {zk::ChangeType::deleted, zk::ChangeType::acl_changed}) {
    if (word == only_word(type)) {
      return type;
    }
  }
  return std::nullopt;
}

std::string counted_things(std::size_t count, std::string_view noun) {
  return std::to_string(count) + " " + std::string(noun) + (count == 1 ? "" : "s");
}

}  // namespace quorate::history
