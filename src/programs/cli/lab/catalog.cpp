#include "programs/cli/lab/catalog.hpp"

#include <algorithm>
#include <fmt/ranges.h>
#include <vector>

#include "simulation/lab/built_in.hpp"
#include "simulation/lab/protocols.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::cli {
namespace {

template <class Item>
lab::Words catalog_names(const std::vector<Item>& items) {
  lab::Words names;
  names.reserve(items.size());
  for (const Item& item : items) {
    names.push_back(item.name);
  }
  return names;
}

lab::Words catalog_scripts(const lab::Protocol& protocol) {
  lab::Words names;
  if (protocol.name == "raft") {
    for (const lab::BuiltInFile& script : lab::built_in_raft_scripts()) {
      names.emplace_back(script.name);
    }
  }
  return names;
}

lab::Words survived_faults(const lab::Faults& faults) {
  lab::Words names;
  for (const auto& [is_survived, name] :
       {std::pair(faults.loss, "loss"), std::pair(faults.duplication, "duplication"), std::pair(faults.delay, "delay"),
        std::pair(faults.partition, "partitions"), std::pair(faults.crash, "crashes"),
        std::pair(faults.pause, "pauses"), std::pair(faults.clock_jump, "clock jumps")}) {
    if (is_survived) {
      names.emplace_back(name);
    }
  }
  return names;
}

}  // namespace

std::string catalog_section(std::string_view title, const std::vector<lab::Named>& rows) {
  std::size_t width = 0;
  for (const lab::Named& row : rows) {
    width = std::max(width, row.name.size());
  }
  std::string text = rows.empty() ? "" : fmt::format("\n{}\n", title);
  for (const lab::Named& row : rows) {
    text += lab::wrap_words(row.name.empty() ? "  - " : fmt::format("  {:<{}}  ", row.name, width), row.summary);
  }
  return text;
}

std::vector<lab::Named> catalog_items(const lab::Words& sentences) {
  return vector_of(sentences, [](const std::string& sentence) { return lab::Named{"", sentence}; });
}

std::string list_lab_protocols() {
  std::string text;
  for (const lab::Protocol& protocol : lab::protocols()) {
    text += fmt::format("{}: {}\n", protocol.name, protocol.summary);
    text += lab::wrap_words("  scenarios  ", lab::join(catalog_names(lab::scenarios_of(protocol)), 0, ", "));
    if (!protocol.variants.empty()) {
      text += lab::wrap_words("  variants   ", lab::join(catalog_names(protocol.variants), 0, ", "));
    }
    if (const lab::Words scripts = catalog_scripts(protocol); !scripts.empty()) {
      text += fmt::format("  scripts    {} from the core's tests, such as replication/figure_8; --json lists them\n",
                          scripts.size());
    }
    text += "\n";
  }
  return text + "Try: quorate lab explain raft, or quorate lab run raft --scenario figure-8\n";
}

std::string list_lab_protocols_as_json() {
  lab::Words objects;
  for (const lab::Protocol& protocol : lab::protocols()) {
    lab::Fields fields;
    fields.add("name", protocol.name).add("summary", protocol.summary);
    fields.add("scenarios", catalog_names(lab::scenarios_of(protocol)))
        .add("variants", catalog_names(protocol.variants));
    fields.add("invariants", catalog_names(protocol.invariants)).add("parameters", catalog_names(protocol.parameters));
    fields.add("servers", protocol.servers)
        .add("servers_min", protocol.servers_min)
        .add("servers_max", protocol.servers_max);
    objects.push_back(fields.add("scripts", catalog_scripts(protocol)).json());
  }
  return "[\n" + lab::join(objects, 0, ",\n") + "\n]\n";
}

std::string explain_lab_protocol(const lab::Protocol& protocol) {
  const std::vector<lab::Named> scenarios = vector_of(
      lab::scenarios_of(protocol),
      [](const lab::BuiltInScenario& built_in) { return lab::Named{built_in.name, built_in.scenario.title}; });
  const std::vector<lab::Named> parameters = vector_of(protocol.parameters, [](const lab::Parameter& parameter) {
    return lab::Named{parameter.name + "=" + parameter.initial,
                      fmt::format("{} ({})", parameter.summary, parameter.values)};
  });
  const std::vector<lab::Named> commands = vector_of(protocol.commands, [](const lab::Command& command) {
    return lab::Named{command.name + " " + command.arguments, command.summary};
  });
  std::vector<lab::Named> messages;
  messages.reserve(protocol.legend.size());
  for (const auto& [type, label, summary] : protocol.legend) {
    messages.push_back({std::string(type), fmt::format("{}{}{}", label, label.empty() ? "" : ". ", summary)});
  }
  const lab::Words faults = survived_faults(protocol.survives);
  std::string text = fmt::format("{}: {}\n", protocol.name, protocol.summary);
  text +=
      fmt::format("Servers: {} to {}, by default {}.\n", protocol.servers_min, protocol.servers_max, protocol.servers);
  text += fmt::format("Random faults: {}.\n", faults.empty() ? "none" : lab::join(faults, 0, ", "));
  text += fmt::format("Message types: {}.\n", fmt::join(protocol.message_types, ", "));
  text += catalog_section("What it promises", catalog_items(protocol.promises));
  text += catalog_section("What it does not promise", catalog_items(protocol.limits));
  text += catalog_section("Messages", messages);
  text += catalog_section("Invariants", protocol.invariants);
  text += catalog_section("Scenarios (--scenario NAME)", scenarios);
  text += catalog_section("Wrong variants (--variant NAME)", protocol.variants);
  text += catalog_section("Parameters (--set NAME=VALUE)", parameters);
  return text + catalog_section("Additional scenario commands", commands);
}

}  // namespace quorate::cli
