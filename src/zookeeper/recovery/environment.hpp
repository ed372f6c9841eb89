#pragma once

// What the recovery commands need from their machine. The simulator supplies its own.

#include <functional>

#include "replicated_log/storage/opening/inspect.hpp"
#include "support/base/ids.hpp"

namespace quorate::recovery {

struct Environment {
  storage::Disk& disk;
  std::function<WallTime()> now;
  std::function<std::uint64_t()> random;
  Executor executor = {};
  storage::NeedsSnapshot needs_snapshot = nullptr;
};

}  // namespace quorate::recovery
