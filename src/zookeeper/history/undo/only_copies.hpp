#pragma once

// Finds the znodes that an undo must not delete or overwrite unasked, because each may be the only copy of one that
// its own session has deleted (H-511). A resemblance can only keep a znode. It never adds a write to the plan.

#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/history/undo/session_reader.hpp"
#include "zookeeper/history/undo_plan.hpp"

namespace quorate::history {

struct OnlyCopies {
  std::vector<std::string_view> paths{};  // The znodes that have to stay as they are.
  std::string original{};                 // One of the deleted znodes. Empty if the history does not show them.
};

// Errors: those of the readers.
[[nodiscard]] zk::Result<OnlyCopies> find_only_copies(const ScopeReader& reader, const SessionReader& sessions,
                                                      const UndoPlan& plan);

}  // namespace quorate::history
