#include "programs/cli/play/run_request.hpp"

#include <nlohmann/json.hpp>
#include <utility>

#include "simulation/lab/protocols.hpp"

namespace quorate::cli::play {
namespace {

using RequestJson = nlohmann::json;

// Empty if the key is absent.
Result<std::string> request_text(const RequestJson& object, const std::string& key) {
  const auto found = object.find(key);
  if (found == object.end()) {
    return std::string();
  }
  if (!found->is_string()) {
    return lab::invalid(fmt::format("`{}` must be a string", key));
  }
  return found->get<std::string>();
}

// 0 if the key is absent.
Result<std::uint64_t> request_number(const RequestJson& object, const std::string& key, std::uint64_t high) {
  const auto found = object.find(key);
  if (found == object.end()) {
    return std::uint64_t{0};
  }
  if (!found->is_number_unsigned() || found->get<std::uint64_t>() > high) {
    return lab::invalid(fmt::format("`{}` must be a whole number from 0 to {}", key, high));
  }
  return found->get<std::uint64_t>();
}

Result<lab::Scenario> named_scenario(const lab::Protocol& protocol, std::string_view name) {
  if (name.empty()) {
    return lab::Scenario{};
  }
  if (name == "random") {
    return lab::random_scenario(protocol.random_run);
  }
  for (lab::BuiltInScenario& built_in : lab::scenarios_of(protocol)) {
    if (built_in.name == name) {
      return std::move(built_in.scenario);
    }
  }
  return lab::invalid(fmt::format("{} has no scenario '{}'", protocol.name, name));
}

Result<void> read_scenario(const RequestJson& json, RunRequest& request) {
  const auto protocol = request_text(json, "protocol");
  const auto name = request_text(json, "scenario");
  const auto text = request_text(json, "text");
  if (!protocol || !name || !text) {
    return std::unexpected(!protocol ? protocol.error() : !name ? name.error() : text.error());
  }
  auto scenario = lab::parse_scenario(*text);
  if (!scenario) {
    return std::unexpected(scenario.error());
  }
  if (protocol->empty() && scenario->protocol.empty()) {
    return lab::invalid("the scenario names no protocol; begin it with a line such as `protocol raft`");
  }
  const auto found = lab::find_protocol(scenario->protocol.empty() ? *protocol : scenario->protocol);
  if (!found) {
    return std::unexpected(found.error());
  }
  request.protocol = *found;
  if (text->empty()) {
    scenario = named_scenario(**found, *name);
  }
  if (!scenario) {
    return std::unexpected(scenario.error());
  }
  request.scenario = std::move(*scenario);
  return {};
}

Result<void> read_setup(const RequestJson& json, lab::Setup& setup) {
  const auto seed = request_text(json, "seed");
  const auto servers = request_text(json, "servers");
  const auto variant = request_text(json, "variant");
  if (!seed || !servers || !variant) {
    return std::unexpected(!seed ? seed.error() : !servers ? servers.error() : variant.error());
  }
  if (!seed->empty()) {
    const auto number = lab::parse_seed(*seed);
    if (!number) {
      return std::unexpected(number.error());
    }
    setup.seed = *number;
  }
  if (!servers->empty()) {
    const auto number = lab::parse_in_range(*servers, 1, run_servers_max);
    if (!number) {
      return lab::invalid("servers: " + number.error().message);
    }
    setup.servers = static_cast<lab::Id>(*number);
  }
  if (!variant->empty()) {
    setup.variant = *variant == "none" ? "" : *variant;
  }
  const auto parameters = json.find("set");
  if (parameters == json.end()) {
    return {};
  }
  if (!parameters->is_object()) {
    return lab::invalid("`set` must be an object");
  }
  for (const auto& parameter : parameters->items()) {
    auto value = request_text(*parameters, parameter.key());
    if (!value) {
      return std::unexpected(value.error());
    }
    setup.parameters[parameter.key()] = std::move(*value);
  }
  return {};
}

Result<void> read_actions(const RequestJson& json, std::vector<UserAction>& actions) {
  const auto list = json.find("actions");
  if (list == json.end()) {
    return {};
  }
  if (!list->is_array() || list->size() > run_actions_max) {
    return lab::invalid(fmt::format("a run takes a list of at most {} actions", run_actions_max));
  }
  for (const RequestJson& item : *list) {
    const auto step = request_number(item, "step", run_steps_max);
    const auto time = request_number(item, "us", run_time_max);
    auto command = request_text(item, "command");
    if (!step || !time || !command) {
      return std::unexpected(!step ? step.error() : !time ? time.error() : command.error());
    }
    if (command->size() > action_bytes_max) {
      return lab::invalid(fmt::format("a command has at most {} bytes", action_bytes_max));
    }
    actions.push_back({.step = *step, .time = static_cast<lab::Time>(*time), .command = std::move(*command)});
  }
  return {};
}

Result<void> read_shrink_target(const RequestJson& json, ShrinkTarget& target) {
  const auto word = request_text(json, "shrink");
  if (word && *word == "found") {
    target = ShrinkTarget::found_run;
  } else if (word && *word == "this") {
    target = ShrinkTarget::this_run;
  } else if (!word || !word->empty()) {
    return lab::invalid(R"(`shrink` must be "found" or "this")");
  }
  return {};
}

}  // namespace

Result<RunRequest> parse_run_request(std::string_view body) {
  const RequestJson json = RequestJson::parse(body, nullptr, false);
  if (!json.is_object()) {
    return lab::invalid("the request must be a JSON object");
  }
  RunRequest request;
  if (const auto read = read_scenario(json, request); !read) {
    return std::unexpected(read.error());
  }
  if (const auto read = read_setup(json, request.scenario.setup); !read) {
    return std::unexpected(read.error());
  }
  if (const auto read = read_actions(json, request.actions); !read) {
    return std::unexpected(read.error());
  }
  if (const auto read = read_shrink_target(json, request.shrink); !read) {
    return std::unexpected(read.error());
  }
  const auto until = request_number(json, "until", run_time_max);
  if (!until) {
    return std::unexpected(until.error());
  }
  request.until = static_cast<lab::Time>(*until);
  auto setup = lab::complete_setup(*request.protocol, request.scenario.setup);
  if (!setup) {
    return std::unexpected(setup.error());
  }
  if (setup->servers > run_servers_max) {
    return lab::invalid(
        fmt::format("the playground shows at most {} servers; use `quorate lab run` for more", run_servers_max));
  }
  request.scenario.setup = std::move(*setup);
  return request;
}

}  // namespace quorate::cli::play
