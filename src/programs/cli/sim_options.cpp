#include "programs/cli/sim_options.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <fmt/format.h>
#include <map>

#include "programs/server/process/process_facts.hpp"
#include "simulation/sim/campaign.hpp"
#include "support/base/text.hpp"

namespace quorate::cli {

namespace {

constexpr std::int64_t second_us = 1'000'000;
constexpr std::int64_t seconds_max = 10'000'000;

// Accepts digits only, because CLI11 would parse -1 as the largest unsigned number.
CLI::Validator number_between(std::uint64_t least, std::uint64_t greatest) {
  return {[least, greatest](const std::string& text) {
            const auto number = parse_number<std::uint64_t>(text);
            return number && *number >= least && *number <= greatest
                       ? std::string()
                       : fmt::format("'{}' is not a number from {} to {}", text, least, greatest);
          },
          "NUMBER", "number"};
}

std::string profile_help() {
  std::string text = "Fault profile; with all, the seeds rotate through the profiles.";
  for (const sim::ProfileInfo& profile : sim::profiles()) {
    text += fmt::format("\n{}: {}", profile.name, profile.about);
  }
  return text;
}

std::string judge_profile(const std::string& text) {
  std::string names = "all";
  for (const sim::ProfileInfo& profile : sim::profiles()) {
    if (profile.name == text) {
      return {};
    }
    names += fmt::format(", {}", profile.name);
  }
  return text == "all" ? std::string() : fmt::format("there is no profile '{}'; there are: {}", text, names);
}

std::map<std::string, sim::ProgramKind> programs() {
  std::map<std::string, sim::ProgramKind> all;
  for (const auto program :
       {sim::ProgramKind::registers, sim::ProgramKind::replica, sim::ProgramKind::founding, sim::ProgramKind::recipes,
        sim::ProgramKind::history, sim::ProgramKind::migration, sim::ProgramKind::recovery}) {
    all.emplace(sim::name_of(program), program);
  }
  return all;
}

void add_plan_options(CLI::App& command, SimOptions& options, CLI::Option* seed) {
  command.add_option("--profile", options.plan.profile, profile_help())->check(judge_profile)->capture_default_str();
  command
      .add_option_function<std::string>(
          "--program", [&options](const std::string& name) { options.plan.program = programs().at(name); },
          "What the simulated servers run\n"
          "registers: the Raft core with a few registers\n"
          "replica: the data tree and its sessions, with ZooKeeper protocol clients\n"
          "recipes: the same servers, with the C++ library's recipes, and with contenders for locks over HTTP\n"
          "history: the same servers with their journals, and clients that read, follow and undo\n"
          "migration: a cluster that follows Zab and takes over from it; ignores the profile\n"
          "recovery: an operator who obeys quorate doctor; the seed alone chooses the incident\n"
          "founding: cluster bootstrap; uses the same faults in every profile")
      ->check(CLI::IsMember(programs()))
      ->default_str(std::string(sim::name_of(options.plan.program)));
  command.add_option("--servers", options.plan.servers, "Initial number of voters; 0: chosen by the seed")
      ->check(number_between(0, 7))
      ->capture_default_str();
  command
      .add_option("--seconds", options.plan.seconds, "Simulated seconds with faults, after which all faults are healed")
      ->type_name("SECONDS")
      ->check(number_between(1, seconds_max))
      ->capture_default_str();
  command
      .add_option("--until-us", options.plan.until_us,
                  "Heal after this many simulated microseconds, keeping the fault schedule of --seconds; 0: at its end")
      ->type_name("US")
      ->check(number_between(0, seconds_max * second_us))
      ->capture_default_str();
  command.add_option("--steps", options.plan.steps_max, "Maximum number of events before healing; 0: no limit")
      ->check(number_between(0, UINT64_MAX))
      ->capture_default_str();
  command
      .add_option("--only-faults", options.only_faults,
                  "With --seed: inject only the faults with these numbers, such as 0,3,12, or none")
      ->check([](const std::string& text) {
        return parse_positions(text)
                   ? std::string()
                   : fmt::format("'{}' is neither 'none' nor a list of increasing numbers such as 0,3,12", text);
      })
      ->needs(seed);
}

}  // namespace

std::optional<SeedRange> parse_range(std::string_view text) {
  const std::size_t dots = text.find("..");
  const auto first = parse_number<std::uint64_t>(text.substr(0, dots));
  const std::optional<std::uint64_t> last =
      dots == std::string_view::npos ? first : parse_number<std::uint64_t>(text.substr(dots + 2));
  if (!first || !last || *first > *last || *last - *first >= seeds_max) {
    return std::nullopt;
  }
  return SeedRange{.first = *first, .last = *last};
}

std::optional<std::vector<std::size_t>> parse_positions(std::string_view text) {
  std::vector<std::size_t> list;
  if (text == "none") {
    return list;
  }
  for (const std::string_view field : split(text, ',')) {
    const auto number = parse_number<std::uint64_t>(field);
    if (!number || (!list.empty() && *number <= list.back())) {
      return std::nullopt;
    }
    list.push_back(*number);
  }
  return list;
}

void add_sim_options(CLI::App& command, SimOptions& options) {
  options.jobs = static_cast<unsigned>(std::clamp<std::size_t>(server::usable_processors(), 1, 256));
  CLI::Option* seed = command.add_option("--seed", options.seed, "Run one seed")->check(number_between(0, UINT64_MAX));
  CLI::Option* seeds = command.add_option("--seeds", options.seeds, "Run a range of seeds, A..B");
  seeds
      ->check([](const std::string& text) {
        return parse_range(text)
                   ? std::string()
                   : fmt::format("'{}' is neither a number nor A..B with at most {} seeds", text, seeds_max);
      })
      ->capture_default_str()
      ->excludes(seed);
  command.add_option("--jobs", options.jobs, "Number of parallel processes; by default, one for each processor")
      ->check(number_between(1, 256))
      ->capture_default_str();
  add_plan_options(command, options, seed);
  command.add_option("--trace", options.trace, "With --seed: write every event to this file as JSON lines")
      ->needs(seed);
  command
      .add_option("--run-limit", options.run_limit_s,
                  "Fail a run that uses more CPU seconds than this, plus one per simulated second")
      ->type_name("SECONDS")
      ->check(number_between(1, seconds_max))
      ->capture_default_str();
  command
      .add_flag(
          "--goals,!--no-goals", options.judges_goals,
          fmt::format("Fail if a coverage goal was never reached; the default for {} or more seeds of all profiles",
                      sim::goals_runs_min))
      ->excludes(seed);
  command
      .add_option("--check-history", options.history,
                  "Check a recorded client history for linearizability instead. For the file format, see \"Histories\" "
                  "in docs/internals/simulator.md")
      ->excludes(seed)
      ->excludes(seeds);
  command.add_flag("--keep-going", options.keeps_going, "Do not stop at the first failure");
  command.add_flag("--no-shrink", options.no_shrink, "Do not shrink a failing run");
  command.add_flag("--verbose", options.is_verbose, "Also show counters that are zero");
}

std::optional<std::string> complete(SimOptions& options) {
  if (options.plan.until_us > options.plan.seconds * second_us) {
    return fmt::format("--until-us: {} is later than the {} s of --seconds", options.plan.until_us,
                       options.plan.seconds);
  }
  if (!options.only_faults.empty()) {
    const std::vector<std::size_t> positions = *parse_positions(options.only_faults);  // Already validated.
    const std::size_t drawn = sim::make_plan(*options.seed, options.plan).faults.size();
    if (!positions.empty() && positions.back() >= drawn) {
      return fmt::format("--only-faults: there is no fault {}: seed {} has {} faults, numbered from 0",
                         positions.back(), *options.seed, drawn);
    }
    options.plan.only_faults = positions;
  }
  return std::nullopt;
}

}  // namespace quorate::cli
