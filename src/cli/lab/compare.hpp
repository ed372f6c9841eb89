#pragma once

// quorate lab compare.

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.hpp"

namespace quorate::cli {

struct LabCompareOptions {
  std::uint64_t seeds = 5;
  bool is_json = false;
  std::optional<std::string> svg;
};

// Prints the comparison and returns whether the invariants held.
[[nodiscard]] Result<bool> compare_lab_protocols(const LabCompareOptions& options);

}  // namespace quorate::cli
