#pragma once

// Finds the znodes that an undo must not delete or overwrite unasked, because each may be the only copy of one that a
// client has deleted (H-511). A resemblance can only keep a znode. It never adds a write to the plan.

#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/history/undo/session_reader.hpp"
#include "zookeeper/history/undo_plan.hpp"

namespace quorate::history {

struct OnlyCopies {
  std::vector<std::string_view> paths{};  // The znodes that have to stay as they are.
  std::string original{};                 // One of the deleted znodes. Empty if the history does not show them.
  bool is_foreign = false;                // Another session has deleted it.
};

// Errors: those of the readers.
[[nodiscard]] zk::Result<OnlyCopies> find_only_copies(const ScopeReader& reader, const SessionReader& sessions,
                                                      const UndoPlan& plan);

// The znodes that have the value of one that any session has deleted, as when a copy and a delete were two commands.
struct ForeignCopies {
  OnlyCopies moved{};    // The original was there before the scope, and was deleted after it.
  OnlyCopies similar{};  // Unrelated clients often delete equal values, so these are only good for a warning.
};

[[nodiscard]] zk::Result<ForeignCopies> find_foreign_copies(const ScopeReader& reader, const SessionReader& sessions,
                                                            const UndoPlan& plan);

}  // namespace quorate::history
