#pragma once

// Formats a comparison as tables, as JSON or as plots.

#include <string>

#include "simulation/lab/compare/comparison.hpp"

namespace quorate::lab::compare {

[[nodiscard]] std::string as_text(const Comparison& comparison);
// One object on one line; docs/lab/comparison.md lists its keys.
[[nodiscard]] std::string as_json(const Comparison& comparison);
// A complete SVG document.
[[nodiscard]] std::string as_svg(const Comparison& comparison);

}  // namespace quorate::lab::compare
