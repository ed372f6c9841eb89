#pragma once

// The texts of `quorate lab list` and `quorate lab explain`.

#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/framework/protocol.hpp"

namespace quorate::cli {

// Formats a titled list. A row without a name is shown as a bullet point.
[[nodiscard]] std::string catalog_section(std::string_view title, const std::vector<lab::Named>& rows);
// Turns sentences into rows without names.
[[nodiscard]] std::vector<lab::Named> catalog_items(const lab::Words& sentences);

[[nodiscard]] std::string list_lab_protocols();
[[nodiscard]] std::string list_lab_protocols_as_json();
[[nodiscard]] std::string explain_lab_protocol(const lab::Protocol& protocol);

}  // namespace quorate::cli
