#include "programs/cli/play/catalog.hpp"

#include <algorithm>
#include <vector>

#include "programs/cli/play/run_request.hpp"
#include "simulation/lab/challenges/rules.hpp"
#include "simulation/lab/protocols.hpp"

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
  const auto describe_message = [](const lab::LegendEntry& entry) {
    return lab::Fields().add("type", entry.type).add("label", entry.label).add("summary", entry.summary);
  };
  lab::Fields fields = name_and_summary(protocol);
  fields.add("legend", describe_each(protocol.legend, describe_message));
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

lab::Fields describe_challenge(const lab::Challenge& challenge) {
  const auto describe_move = [](const lab::Named& move) {
    return lab::Fields().add("usage", move.name).add("summary", move.summary);
  };
  lab::Words goals(challenge.goals.size());
  std::ranges::transform(challenge.goals, goals.begin(), &lab::Goal::text);
  lab::Fields fields;
  fields.add("name", challenge.name).add("title", challenge.title);
  fields.add("subject", challenge.subject).add("level", challenge.level);
  fields.add("kind", std::string_view(challenge.wants_history() ? "history" : "scenario"));
  fields.add("protocol", challenge.opening.protocol).add("task", challenge.task);
  fields.add("goals", goals).add("rules", lab::rules_of(challenge));
  fields.add("commands", describe_each(lab::moves_of(challenge), describe_move));
  fields.add("hints", challenge.hints).add("explanation", challenge.explanation).add("solution", challenge.solution);
  fields.add("start", challenge.wants_history() ? "" : lab::format_scenario(challenge.opening));
  return fields;
}

}  // namespace

std::string describe_protocols() {
  return lab::Fields().add("protocols", describe_each(lab::protocols(), describe_protocol)).json();
}

std::string describe_challenges() {
  return lab::Fields().add("challenges", describe_each(lab::challenges(), describe_challenge)).json();
}

}  // namespace quorate::cli::play
