#include "programs/cli/lab/run_options.hpp"

#include <algorithm>
#include <utility>

#include "programs/cli/input/input_file.hpp"
#include "simulation/lab/protocols.hpp"
#include "support/base/display/shell_word.hpp"

namespace quorate::cli {
namespace {

using lab::invalid;
using lab::Time;
using lab::Words;

// The faults that flags ask for, as scenario commands.
struct AskedFaults {
  Words commands;
  Time last = 0;            // The latest time at which a fault begins or ends.
  bool is_lasting = false;  // At least one fault may never end.
};

struct TimedFlag {
  std::string_view name;
  const std::vector<std::string>& values;
  std::string_view example;
};

std::vector<TimedFlag> timed_flags(const LabRunOptions& options) {
  return {{"partition", options.partitions, "1,2/3,4,5@2s..6s"},
          {"cut", options.cuts, "1/2@2s..6s"},
          {"crash", options.crashes, "1@3s or 1@3s..5s"},
          {"pause", options.pauses, "1@3s..5s"},
          {"clock", options.clocks, "1:+5s@3s"}};
}

std::vector<std::pair<std::string_view, std::optional<std::string>>> network_flags(const LabRunOptions& options) {
  return {
      {"loss", options.loss}, {"duplicate", options.duplicate}, {"delay", options.delay}, {"latency", options.latency}};
}

// Returns the scenario command that begins a fault, and those that end it. Both are empty if `what` is invalid for the
// flag.
std::pair<std::string, Words> fault_commands(std::string_view flag, const std::string& what) {
  const Words parts = lab::split_at(what, flag == "clock" ? ':' : '/');
  if (flag == "crash" || flag == "pause") {
    return {fmt::format("{} {}", flag, what), {(flag == "crash" ? "start " : "resume ") + what}};
  }
  if (parts.size() < 2 || (flag != "partition" && parts.size() > 2) || std::ranges::count(parts, "") > 0) {
    return {};
  }
  if (flag == "clock") {
    return {"clock " + lab::join(parts), {}};
  }
  Words repairs;
  for (std::size_t side = 1; side < parts.size(); ++side) {
    repairs.push_back(fmt::format("heal {} {}", parts[side - 1], lab::join(parts, side, ",")));
  }
  return {flag == "cut" ? fmt::format("cut {} > {}", parts[0], parts[1]) : "partition " + what, repairs};
}

Result<void> add_timed_fault(const TimedFlag& flag, const std::string& value, AskedFaults& faults) {
  const std::size_t at = std::min(value.find('@'), value.size());
  const std::string times = at == value.size() ? "0" : value.substr(at + 1);
  const std::size_t dots = times.find("..");
  const bool has_end = dots != std::string::npos;
  const auto begin = lab::parse_duration(times.substr(0, dots));
  const auto end = has_end ? lab::parse_duration(times.substr(dots + 2)) : begin;
  const auto [command, repairs] = fault_commands(flag.name, value.substr(0, at));
  if (!begin || !end || at == 0 || command.empty() || lab::split_words(value).size() != 1 ||
      (has_end && repairs.empty())) {
    return invalid(fmt::format("--{} {}: write it like {}", flag.name, value, flag.example));
  }
  if (has_end && *end <= *begin) {
    return invalid(fmt::format("--{} {}: the end is not after the beginning", flag.name, value));
  }
  // Another node may be the leader when the fault ends, so a later command such as `start leader` would hit the wrong
  // node. Instead, a crash or pause of the leader gets a duration, and a network fault ends by healing all links.
  const bool names_leader = value.contains("leader");
  const bool is_link = flag.name == "partition" || flag.name == "cut";
  const bool ends_by_itself = has_end && names_leader && !is_link;
  faults.commands.push_back(fmt::format("at {} {}{}", lab::format_duration(*begin), command,
                                        ends_by_itself ? " " + lab::format_duration(*end - *begin) : ""));
  if (has_end && !ends_by_itself) {
    for (const std::string& repair : names_leader ? Words{"heal"} : repairs) {
      faults.commands.push_back(fmt::format("at {} {}", lab::format_duration(*end), repair));
    }
  }
  faults.last = std::max(faults.last, *end);
  faults.is_lasting = faults.is_lasting || !has_end || names_leader;
  return {};
}

Result<AskedFaults> asked_faults(const LabRunOptions& options) {
  AskedFaults faults;
  for (const auto& [name, value] : network_flags(options)) {
    if (value) {
      faults.commands.push_back(fmt::format("{} {}", name, *value));
      faults.is_lasting = true;
    }
  }
  for (const TimedFlag& flag : timed_flags(options)) {
    for (const std::string& value : flag.values) {
      if (const auto added = add_timed_fault(flag, value, faults); !added) {
        return std::unexpected(added.error());
      }
    }
  }
  return faults;
}

Result<lab::Scenario> load_lab_scenario(const lab::Protocol& protocol, const std::string& name) {
  Words names;
  for (lab::BuiltInScenario& built_in : lab::scenarios_of(protocol)) {
    if (built_in.name == name) {
      return std::move(built_in.scenario);
    }
    names.push_back(built_in.name);
  }
  const Result<std::string> file = read_text_file(name, lab::scenario_bytes_max);
  if (!file) {
    return invalid(
        file.error().code == ErrorCode::invalid
            ? file.error().message
            : fmt::format("'{}' is not a scenario of {}, and is no readable file ({}). The scenarios are: {}", name,
                          protocol.name, file.error().message, lab::join(names, 0, ", ")));
  }
  const std::string& text = *file;
  if (text.contains("\n----\n")) {
    return invalid(fmt::format(
        "{} is a script of the Raft core's tests. Those run by name only, such as --scenario replication/figure_8",
        name));
  }
  auto scenario = lab::parse_scenario(text);
  if (!scenario || scenario->lines.empty()) {
    return invalid(fmt::format("{}: {}", name, scenario ? "the scenario has no commands" : scenario.error().message));
  }
  return scenario;
}

Result<lab::Scenario> make_lab_scenario(const lab::Protocol& protocol, const LabRunOptions& options,
                                        const AskedFaults& faults) {
  lab::RandomRun run = protocol.random_run;
  run.busy = std::max(run.busy, faults.last + lab::seconds(1));
  if (options.duration) {
    const auto duration = lab::parse_duration(*options.duration);
    if (!duration || *duration < faults.last) {
      return invalid("--duration: " +
                     (duration ? "the run would end before the last fault" : duration.error().message));
    }
    run.busy = *duration;
  }
  const bool is_random = options.faults ? options.faults == "random" : faults.commands.empty();
  lab::Scenario scenario = lab::random_scenario(run);
  if (!is_random) {
    // Drop the random faults and the final recovery, so that only the requested faults occur, for the requested time.
    std::erase_if(scenario.lines, [&faults](const lab::Scenario::Line& line) {
      const std::string& name = line.words[0];
      return name == "faults" || name == "recover" || (name == "check-liveness" && faults.is_lasting);
    });
  }
  return scenario;
}

Result<void> apply_setup_flags(const LabRunOptions& options, lab::Setup& setup) {
  if (options.seed) {
    const auto seed = lab::parse_seed(*options.seed);
    if (!seed) {
      return invalid("--seed: " + seed.error().message);
    }
    setup.seed = *seed;
  }
  if (options.servers) {
    const auto servers = lab::parse_in_range(*options.servers, 1, 100'000);
    if (!servers) {
      return invalid(fmt::format("--servers: '{}' is not a number of servers", *options.servers));
    }
    setup.servers = static_cast<lab::Id>(*servers);
  }
  if (options.variant) {
    setup.variant = *options.variant == "none" ? "" : *options.variant;
  }
  for (const std::string& parameter : options.parameters) {
    const std::size_t equals = parameter.find('=');
    if (equals == std::string::npos) {
      return invalid(fmt::format("--set {}: write it as NAME=VALUE", parameter));
    }
    setup.parameters[parameter.substr(0, equals)] = parameter.substr(equals + 1);
  }
  return {};
}

}  // namespace

Result<LabPlan> plan_lab_run(const lab::Protocol& protocol, const LabRunOptions& options) {
  const auto faults = asked_faults(options);
  if (!faults) {
    return std::unexpected(faults.error());
  }
  auto scenario =
      options.scenario ? load_lab_scenario(protocol, *options.scenario) : make_lab_scenario(protocol, options, *faults);
  if (!scenario) {
    return std::unexpected(scenario.error());
  }
  const lab::Setup written = scenario->setup;
  if (const auto applied = apply_setup_flags(options, scenario->setup); !applied) {
    return std::unexpected(applied.error());
  }
  const lab::Setup& setup = scenario->setup;
  const bool is_unchanged = faults->commands.empty() && !options.seeds && setup.seed == written.seed &&
                            setup.servers == written.servers && setup.variant == written.variant &&
                            setup.parameters == written.parameters;
  // Insert the requested faults after a leading `faults random` line, whose random rates would otherwise override them.
  const bool begins_random = scenario->lines.front().words == Words{"faults", "random"};
  const std::vector<lab::Scenario::Line> lines(scenario->lines.begin() + (begins_random ? 1 : 0),
                                               scenario->lines.end());
  scenario->lines.resize(begins_random ? 1 : 0);
  for (const std::string& command : faults->commands) {
    scenario->add(command);
  }
  scenario->lines.insert(scenario->lines.end(), lines.begin(), lines.end());
  return LabPlan{.scenario = std::move(*scenario), .is_unchanged = is_unchanged};
}

std::string lab_replay_command(const LabRunOptions& options, std::uint64_t seed) {
  std::string command = "quorate lab run " + options.protocol;
  const auto add = [&command](std::string_view flag, const std::optional<std::string>& value) {
    command += value ? fmt::format(" --{} {}", flag, shell_word(*value)) : "";
  };
  add("scenario", options.scenario);
  add("seed", std::to_string(seed));
  add("servers", options.servers);
  add("variant", options.variant);
  add("faults", options.faults);
  add("duration", options.duration);
  for (const std::string& parameter : options.parameters) {
    add("set", parameter);
  }
  for (const auto& [name, value] : network_flags(options)) {
    add(name, value);
  }
  for (const TimedFlag& flag : timed_flags(options)) {
    for (const std::string& value : flag.values) {
      add(flag.name, value);
    }
  }
  return command;
}

}  // namespace quorate::cli
