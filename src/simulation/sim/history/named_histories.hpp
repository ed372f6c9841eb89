#pragma once

// Small named histories that show what each consistency model allows and the next stronger one forbids (CONS-04 to
// CONS-07). They test the checkers and serve as examples. docs/internals/simulator.md explains them.

#include <span>
#include <string_view>

namespace quorate::sim {

struct NamedHistory {
  std::string_view name;
  std::string_view says;  // One sentence on what this history demonstrates.
  std::string_view text;  // In the format of parse_history().
  bool is_linearizable = false;
  bool is_sequential = false;
  bool is_causal = false;
};

std::span<const NamedHistory> named_histories();

}  // namespace quorate::sim
