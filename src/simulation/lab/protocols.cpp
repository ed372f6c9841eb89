#include "simulation/lab/protocols.hpp"

#include <algorithm>
#include <utility>

#include "simulation/lab/built_in.hpp"
#include "support/base/ensure.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::lab {

const std::vector<Protocol>& protocols() {
  static const std::vector<Protocol> all = built_in_protocols();
  return all;
}

Result<const Protocol*> find_protocol(std::string_view name) {
  for (const Protocol& protocol : protocols()) {
    if (protocol.name == name) {
      return &protocol;
    }
  }
  return invalid(
      fmt::format("there is no protocol '{}'. The protocols are: {}", name, list_of(protocols(), &Protocol::name)));
}

std::vector<BuiltInScenario> scenarios_of(const Protocol& protocol) {
  std::vector<BuiltInScenario> found;
  for (const BuiltInFile& file : built_in_scenario_files()) {
    auto scenario = parse_scenario(file.text);
    if (!scenario || scenario->protocol.empty()) {
      fail(fmt::format("the built-in scenario {}: {}", file.name,
                       scenario ? "it names no protocol" : scenario.error().message));
    }
    if (scenario->protocol == protocol.name) {
      found.push_back(BuiltInScenario{.name = std::string(file.name), .scenario = std::move(*scenario)});
    }
  }
  std::ranges::sort(found, {}, &BuiltInScenario::name);
  return found;
}

}  // namespace quorate::lab
