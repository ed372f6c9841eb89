#pragma once

#include <functional>
#include <ranges>
#include <vector>

#include "support/base/executor.hpp"

namespace quorate {

// An Executor without threads whose tasks end in the order that nobody expects: what runs side by side may.
inline const Executor backwards = [](std::vector<std::function<void()>>& tasks) {
  for (const auto& task : std::views::reverse(tasks)) {
    task();
  }
};

}  // namespace quorate
