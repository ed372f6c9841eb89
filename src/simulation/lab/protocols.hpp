#pragma once

// The protocols and scenarios that are built into the binary (cmake/lab.cmake).

#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/framework/protocol.hpp"
#include "simulation/lab/framework/scenario.hpp"
#include "support/base/result.hpp"

namespace quorate::lab {

struct BuiltInScenario {
  std::string name;
  Scenario scenario;
};

[[nodiscard]] const std::vector<Protocol>& protocols();
// For an unknown name, the error message lists all protocols.
[[nodiscard]] Result<const Protocol*> find_protocol(std::string_view name);
// Returns the protocol's built-in scenarios, sorted by name.
[[nodiscard]] std::vector<BuiltInScenario> scenarios_of(const Protocol& protocol);

}  // namespace quorate::lab
