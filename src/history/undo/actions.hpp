#pragma once

// Groups the recorded changes into the actions that a user performed, such as a recursive delete or a move (H-508).

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "history/undo/burst.hpp"
#include "history/undo/scope.hpp"

namespace quorate::history {

// One thing that a user did: a single transaction, or all transactions of a command such as a recursive delete.
struct Action {
  enum class Kind : std::uint8_t { transaction, removal, acl_change, copy, move };

  Kind kind = Kind::transaction;
  std::vector<const Transaction*> transactions{};  // Oldest first. The pointers refer to a Burst.
  UndoScope scope{};                               // The scope that selects exactly this action's changes.
  std::string top{};                               // The root of the subtree that contains all of the action's changes.
  std::size_t changes = 0;
  std::string moved_from{};
  std::string moved_to{};
  bool may_be_partial = false;  // The action may continue in a gap of the history.

  // Returns a text such as "a move of /a to /b". Paths are not escaped.
  [[nodiscard]] std::string summary() const;
};

// Finds actions in the history in order to suggest undo scopes. The history does not mark commands, so they are
// recognized by their pattern of changes, and a move is also verified by comparing values. A transaction that fits no
// pattern is an action by itself.
class ActionFinder {
 public:
  ActionFinder(PageSource pages, UndoLimits limits)
      : pages_(std::move(pages)), limits_(limits), reader_(pages_, limits.changes_max) {}

  // The result and burst() are valid until the next call. The arguments and errors are those of BurstReader::read().
  [[nodiscard]] zk::Result<Action> find(const std::string& path, std::int64_t zxid);
  // Like find(), but reads only the transaction `zxid`.
  [[nodiscard]] zk::Result<Action> find_transaction(const std::string& path, std::int64_t zxid);
  [[nodiscard]] const Burst& burst() const { return burst_; }

 private:
  [[nodiscard]] Action action_at(std::int64_t zxid);
  [[nodiscard]] bool proves(const UndoScope& move);

  PageSource pages_;
  const UndoLimits limits_;
  BurstReader reader_;
  Burst burst_;
  std::map<std::string, bool> proofs_;  // Cached results of proves(), keyed by UndoScope::text().
};

}  // namespace quorate::history
