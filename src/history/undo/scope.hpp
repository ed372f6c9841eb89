#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <quorate/error.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "history/net_changes.hpp"

namespace quorate::history {

// The changes that an undo takes back (H-509). Whether a change is among them depends on nothing but that change.
struct UndoScope {
  std::string path{};
  std::int64_t to = 0;                    // Those after this zxid,
  std::optional<std::int64_t> through{};  // up to and including this one.
  std::optional<std::int64_t> session{};
  std::optional<zk::ChangeType> only{};  // `deleted` or `acl_changed`.
  // If set, the scope has the deletes within `path` and all changes within this subtree. These are taken back only if
  // they have made an equal copy of what was deleted.
  std::string moved_to{};

  // `path`, and `moved_to` if there is one.
  [[nodiscard]] std::vector<std::string> tops() const;
  [[nodiscard]] bool has_path(std::string_view changed) const;
  // Whether it has such a change of its session.
  [[nodiscard]] bool has(std::int64_t zxid, zk::ChangeType type, std::string_view changed) const;
  [[nodiscard]] Selected selects(const zk::Change& change) const;
  // Errors: bad_arguments if its parts contradict each other.
  [[nodiscard]] zk::Result<void> validate() const;
  // Such as "the deletes within /a by session 0x1f in 0x20..0x2f". It may contain any bytes of a path.
  [[nodiscard]] std::string text() const;
};

// The values of UndoScope::only as users write them: "deletes" and "acls".
[[nodiscard]] std::string_view only_word(zk::ChangeType type);
[[nodiscard]] std::optional<zk::ChangeType> parse_only(std::string_view word);

struct UndoLimits {
  std::size_t memory_bytes_max = 0;  // Of the changes within the scope's path.
  std::size_t changes_max = 0;       // Of those outside the scope, which are read only to give advice.
};

// Such as "1 znode" or "2 znodes".
[[nodiscard]] std::string counted_things(std::size_t count, std::string_view noun);

}  // namespace quorate::history
