#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <quorate/error.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/history/net_changes.hpp"
#include "zookeeper/history/session.hpp"

namespace quorate::history {

// Selects the changes that an undo reverts (H-509). Each change is tested on its own, independently of all others.
struct UndoScope {
  std::string path{};
  std::int64_t to = 0;                    // The undo's target zxid. Only later changes are selected.
  std::optional<std::int64_t> through{};  // If set, the last zxid that is selected.
  Session session{};                      // If known, selects only the requests of this session.
  std::optional<zk::ChangeType> only{};   // If set, selects only this type of change.
  // The destination of a move, as the user has stated it. If set, the scope selects the deletes within `path` and all
  // changes within `moved_to`. The changes within `moved_to` are undone only if they made an exact copy of the deleted
  // subtree.
  std::string moved_to{};

  // `path`, and `moved_to` if there is one.
  [[nodiscard]] std::vector<std::string> tops() const;
  [[nodiscard]] bool has_path(std::string_view changed) const;
  [[nodiscard]] Selected selects(const zk::Change& change) const;
  // Fails with bad_arguments if the fields contradict each other.
  [[nodiscard]] zk::Result<void> validate() const;
  // Returns a text such as "the deletes within /a by session 0x1f in 0x20..0x2f". Paths are not escaped.
  [[nodiscard]] std::string text() const;
};

struct UndoLimits {
  std::size_t memory_bytes_max = 0;  // The memory limit for the changes within the scope's path.
  std::size_t changes_max = 0;       // How many changes outside the scope each search may examine.
};

// Returns a text such as "1 znode" or "2 znodes".
[[nodiscard]] std::string counted_things(std::size_t count, std::string_view noun);

}  // namespace quorate::history
