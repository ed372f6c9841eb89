#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "history/runs.hpp"
#include "history/undo/actions.hpp"

namespace quorate::history {

// Suggests how to undo one line of a history listing, given as a Run (H-510). The suggested scope normally selects
// exactly that line's changes. If they are part of a larger action, such as a move, the scope selects the whole action.
class UndoAdvisor {
 public:
  struct Advice {
    UndoScope scope{};
    std::string whole{};  // A summary of the whole action if it has more changes than the Run, and otherwise empty.
    bool may_be_partial = false;
  };

  UndoAdvisor(PageSource pages, UndoLimits limits) : finder_(std::move(pages), limits) {}

  // Pass the runs newest first. Returns nullopt if the run cannot be undone, or if earlier advice already covers it.
  [[nodiscard]] std::optional<Advice> advise(const Run& run);

 private:
  ActionFinder finder_;
  std::set<std::int64_t> advised_;  // The zxids that earlier advice covers, kept to avoid suggesting an undo twice.
  std::size_t searches_left_ = 500;
  std::size_t lone_searches_left_ = 20;
  // How many more times advise() may fall back to reading a single transaction, when a full search is not possible.
  std::size_t transactions_left_ = 500;
};

}  // namespace quorate::history
