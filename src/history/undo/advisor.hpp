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

// Suggests the undo scope for a row of a history listing (H-510). The scope selects exactly the row's changes. If the
// row is part of a larger action, it selects that whole action instead, and the advice describes it.
class UndoAdvisor {
 public:
  struct Advice {
    UndoScope scope{};
    std::string whole{};  // The action's summary if the action is larger than the row, and otherwise empty.
    bool may_be_partial = false;
  };

  UndoAdvisor(PageSource pages, UndoLimits limits) : finder_(std::move(pages), limits) {}

  // Pass the rows newest first. Returns nullopt if the row cannot be undone, or if earlier advice already covers it.
  [[nodiscard]] std::optional<Advice> advise(const Run& run);

 private:
  ActionFinder finder_;
  std::set<std::int64_t> advised_;  // The zxids that earlier advice covers and whose rows may still come.
  std::size_t searches_left_ = 500;
  std::size_t lone_searches_left_ = 20;
  std::size_t transactions_left_ = 500;  // The budget for the fallback, which reads only the row's own transaction.
};

}  // namespace quorate::history
