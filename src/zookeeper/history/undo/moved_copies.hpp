#pragma once

// Recognizes the copies of znodes that any session has deleted, as when the steps of a move were separate commands
// (H-516). Nothing in the history ties such steps together, so only names and values count.

#include "zookeeper/history/undo/only_copies.hpp"

namespace quorate::history {

struct MovedCopies {
  OnlyCopies copies{};
  bool is_cut = false;  // A limit has ended the search for deleted originals.
};

// Returns the znodes that `plan` deletes or overwrites, although each may be the last copy of a deleted one. Errors:
// those of the readers.
[[nodiscard]] zk::Result<MovedCopies> find_moved_copies(const ScopeReader& reader, const SessionReader& sessions,
                                                        const UndoPlan& plan);

}  // namespace quorate::history
