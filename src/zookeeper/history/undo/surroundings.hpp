#pragma once

// Finds out what else the sessions of a scope have done at that time (H-509). It informs the user, and changes no plan.

#include <string>
#include <vector>

#include "zookeeper/history/undo/session_reader.hpp"

namespace quorate::history {

struct Surroundings {
  // Changes at and below `path` that the plan does not take back.
  struct LeftOut {
    std::string path{};
    std::string reason{};
  };
  // All that one session did without a long pause, if the scope has only a part of it.
  struct Whole {
    std::string summary{};
    UndoScope scope{};
  };

  std::vector<LeftOut> left_out{};
  std::vector<Whole> wholes{};
  bool has_unseen = false;           // A session has also changed znodes that the history does not show.
  bool has_unseen_in_range = false;  // That may have happened within the scope's range of zxids.
  bool may_be_partial = false;       // A gap or a limit may hide further changes.
};

// Errors: those of the PageSource.
[[nodiscard]] zk::Result<Surroundings> find_surroundings(const ScopeReader& reader, const SessionReader& sessions);

}  // namespace quorate::history
