#pragma once

// quorate lab spread: how many periods a write needs to reach every member of a gossip group.

#include <string>

#include "support/base/result.hpp"

namespace quorate::cli {

// The flag values as the user typed them, not yet parsed.
struct LabSpreadOptions {
  std::string servers = "64";
  std::string seeds = "1..100";
  std::string loss = "0";
};

// Prints the histogram. Returns false if the 99th percentile exceeds its bound.
[[nodiscard]] Result<bool> show_lab_spread(const LabSpreadOptions& options);

}  // namespace quorate::cli
