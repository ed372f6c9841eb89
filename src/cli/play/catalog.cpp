#include "cli/play/catalog.hpp"

#include <algorithm>
#include <vector>

#include "cli/play/run_request.hpp"
#include "lab/protocols.hpp"

namespace quorate::cli::play {
namespace {

template <class Item>
lab::Fields name_and_summary(const Item& item) {
  lab::Fields fields;
  fields.add("name", item.name).add("summary", item.summary);
  return fields;
}

template <class Item, class Describe>
std::vector<lab::Fields> describe_each(const std::vector<Item>& items, Describe describe) {
  std::vector<lab::Fields> described(items.size());
  std::ranges::transform(items, described.begin(), describe);
  return described;
}

lab::Fields describe_scenario(const lab::BuiltInScenario& built_in) {
  const auto expects_violation = [](const lab::Scenario::Line& line) {
    return line.words.size() > 1 && line.words[0] == "expect" && line.words[1] == "violation";
  };
  lab::Fields fields;
  fields.add("name", built_in.name).add("summary", built_in.scenario.title);
  fields.add("variant", built_in.scenario.setup.variant);
  fields.add("violates", std::ranges::any_of(built_in.scenario.lines, expects_violation));
  return fields;
}

lab::Fields describe_protocol(const lab::Protocol& protocol) {
  const auto describe_parameter = [](const lab::Parameter& parameter) {
    return name_and_summary(parameter).add("values", parameter.values);
  };
  const auto describe_command = [](const lab::Command& command) {
    return name_and_summary(command).add("arguments", command.arguments);
  };
  lab::Fields fields = name_and_summary(protocol);
  fields.add("promises", protocol.promises).add("limits", protocol.limits);
  fields.add("servers_min", protocol.servers_min).add("servers_max", std::min(protocol.servers_max, run_servers_max));
  fields.add("invariants", describe_each(protocol.invariants, name_and_summary<lab::Named>));
  fields.add("liveness", protocol.liveness);
  fields.add("variants", describe_each(protocol.variants, name_and_summary<lab::Named>));
  fields.add("parameters", describe_each(protocol.parameters, describe_parameter));
  fields.add("commands", describe_each(protocol.commands, describe_command));
  fields.add("scenarios", describe_each(lab::scenarios_of(protocol), describe_scenario));
  return fields;
}

}  // namespace

std::string describe_protocols() {
  return lab::Fields().add("protocols", describe_each(lab::protocols(), describe_protocol)).json();
}

}  // namespace quorate::cli::play
