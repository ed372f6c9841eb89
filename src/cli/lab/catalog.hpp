#pragma once

// The texts of `quorate lab list` and `quorate lab explain`.

#include <string>

#include "lab/framework/protocol.hpp"

namespace quorate::cli {

[[nodiscard]] std::string list_lab_protocols();
[[nodiscard]] std::string list_lab_protocols_as_json();
[[nodiscard]] std::string explain_lab_protocol(const lab::Protocol& protocol);

}  // namespace quorate::cli
