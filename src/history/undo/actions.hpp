#pragma once

// What a person did, as opposed to the single changes that the servers recorded (H-508).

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

// One transaction, or the transactions of one command on a subtree.
struct Action {
  enum class Kind : std::uint8_t { transaction, removal, acl_change, copy, move };

  Kind kind = Kind::transaction;
  std::vector<const Transaction*> transactions{};  // Oldest first. They belong to a Burst.
  UndoScope scope{};                               // It has these changes and no others.
  std::string top{};                               // All its changes are at or below this path.
  std::size_t changes = 0;
  std::string moved_from{};
  std::string moved_to{};
  bool may_be_partial = false;  // More of it may lie in a gap of the history.

  // Such as "a move of /a to /b". It may contain any bytes of a path.
  [[nodiscard]] std::string summary() const;
};

// Finds actions in the history, in order to suggest scopes. The history has no mark for a command, so one is recognized
// by its pattern, and a move is then proven by its values. What does not clearly fit is an action by itself.
class ActionFinder {
 public:
  ActionFinder(PageSource pages, UndoLimits limits)
      : pages_(std::move(pages)), limits_(limits), reader_(pages_, limits.changes_max) {}

  // The result and burst() are valid until the next call. The arguments and errors are those of BurstReader::read().
  [[nodiscard]] zk::Result<Action> find(const std::string& path, std::int64_t zxid);
  // The same, but it does not look beyond that transaction.
  [[nodiscard]] zk::Result<Action> find_transaction(const std::string& path, std::int64_t zxid);
  [[nodiscard]] const Burst& burst() const { return burst_; }

 private:
  [[nodiscard]] Action action_at(std::int64_t zxid);
  [[nodiscard]] bool proves(const UndoScope& move);

  PageSource pages_;
  const UndoLimits limits_;
  BurstReader reader_;
  Burst burst_;
  std::map<std::string, bool> proofs_;  // By the text of the scope.
};

}  // namespace quorate::history
