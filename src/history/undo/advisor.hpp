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

// Suggests the scope that undoes a row of a history (H-510). It has the row's changes and no others, or else those of
// the whole action that the row is a part of, which the advice then describes.
class UndoAdvisor {
 public:
  struct Advice {
    UndoScope scope{};
    std::string whole{};  // The summary of the action, if that is more than the row.
    bool may_be_partial = false;
  };

  UndoAdvisor(PageSource pages, UndoLimits limits) : finder_(std::move(pages), limits) {}

  // Rows come newest first. There is no advice for what cannot be undone, or has had its advice at an earlier row.
  [[nodiscard]] std::optional<Advice> advise(const Run& run);

 private:
  ActionFinder finder_;
  std::set<std::int64_t> advised_;  // The zxids of those actions, as far as rows may still come for them.
  std::size_t searches_left_ = 500;
  std::size_t lone_searches_left_ = 20;
  std::size_t transactions_left_ = 500;  // Without a search, only the row's own transaction is read.
};

}  // namespace quorate::history
