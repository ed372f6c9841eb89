#include "programs/cli/lab/run.hpp"

#include <cstdio>
#include <filesystem>
#include <memory>
#include <utility>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/lab/output_file.hpp"
#include "programs/cli/lab/playground_link.hpp"
#include "programs/cli/lab/story.hpp"
#include "simulation/lab/built_in.hpp"
#include "simulation/lab/framework/session.hpp"
#include "simulation/lab/framework/unchecked.hpp"
#include "simulation/lab/protocols.hpp"
#include "simulation/lab/raft/scripts.hpp"
#include "simulation/lab/shrink/shrink.hpp"
#include "support/base/display/shell_word.hpp"
#include "support/base/ensure.hpp"

namespace quorate::cli {
namespace {

constexpr std::uint64_t lab_seeds_max = 10'000'000;
constexpr std::size_t random_story_lines = 24;
constexpr std::size_t scenario_story_lines = 60;

std::string lab_running;  // The command that replays the current run. It is printed if an assertion fails.

void note_lab_run(const LabRunOptions& options, std::uint64_t seed) {
  lab_running = lab_replay_command(options, seed);
  set_failure_context([] { return "Replay: " + lab_running; });
}

Result<std::unique_ptr<lab::Session>> play_lab_run(const lab::Protocol& protocol, const lab::Scenario& scenario,
                                                   const LabRunOptions& options, lab::Listeners listeners) {
  auto session = lab::Session::open(protocol, scenario, std::move(listeners));
  const Result<void> played = session ? (*session)->finish() : std::unexpected(session.error());
  if (!played) {
    const std::string& message = played.error().message;
    return lab::invalid(message.starts_with("line ") ? options.scenario.value_or("") + ": " + message : message);
  }
  return session;
}

// Returns the verdict text for a run without violations. The text lists any invariants that were not checked.
std::string what_held(const std::vector<lab::Named>& unchecked) {
  std::string text;
  for (const lab::Named& one : unchecked) {
    text += fmt::format("Not checked: {}, because {}.\n", one.name, one.summary);
  }
  return text + (unchecked.empty() ? "All invariants held.\n" : "The other invariants held.\n");
}

std::string lab_verdict(const lab::Session& session, bool is_unchanged) {
  std::string text;
  for (const std::string& failure : session.failures()) {
    text +=
        fmt::format("{}: {}\n", is_unchanged ? "EXPECTATION FAILED" : "Differs from the scenario as written", failure);
  }
  if (session.failures().empty() && session.is_finished() && session.expectations_met() > 0) {
    text += "The run went as the scenario expects.\n";
  }
  for (const lab::Violation& violation : session.violations()) {
    text += fmt::format("VIOLATED {} at {}: {}\n", violation.invariant, lab::format_duration(violation.time),
                        violation.details);
  }
  return text + (session.violations().empty() ? what_held(lab::unchecked_invariants(session.simulation())) : "");
}

// The commands that shrink and replay a run, if it has violated an invariant.
std::string lab_next_commands(const lab::Session& session, const LabRunOptions& options) {
  if (session.violations().empty()) {
    return {};
  }
  const std::string name = std::filesystem::path(options.scenario.value_or(options.protocol)).stem().string();
  return fmt::format("Shrink: {0} --shrink --save {1}\nReplay: {0}\n", lab_running,
                     shell_word("shrunk-" + name + ".txt"));
}

std::string describe_shrunk_run(const lab::ShrunkRun& shrunk, const LabRunOptions& options) {
  const std::string scenario = lab::format_scenario(shrunk.scenario);
  std::string text =
      fmt::format("\nShrunk from {} steps to {}, and from {} faults, repairs and requests to {}:\n\n{}\n",
                  shrunk.before.steps, shrunk.after.steps, shrunk.before.commands, shrunk.after.commands, scenario);
  if (!shrunk.scenario.setup.variant.empty()) {
    text += shrunk.needs_variant ? "With --variant none, this scenario violates no invariant.\n"
                                 : "The original run violates an invariant even with --variant none.\n";
  }
  if (options.save) {
    return text + fmt::format("Replay: quorate lab run {0} --scenario {1}\nOpen in the playground: quorate play {1}\n",
                              options.protocol, shell_word(*options.save));
  }
  return text + fmt::format("Replay: {}\nOpen in the playground, while `quorate play` runs: http://127.0.0.1:{}/{}\n",
                            lab_running, playground_port, playground_fragment(scenario));
}

lab::Fields lab_result_fields(const lab::Session& session) {
  const lab::Scenario& scenario = session.scenario();
  lab::Fields fields;
  fields.add("protocol", scenario.protocol).add("seed", scenario.setup.seed).add("variant", scenario.setup.variant);
  fields.add("replay", lab_running).add("expectations_met", session.expectations_met());
  fields.add("not_checked", lab::unchecked_fields(lab::unchecked_invariants(session.simulation())));
  return fields.add("expectations_failed", session.failures()).append(session.snapshot());
}

// Prints `text` with control characters escaped, because it may quote the scenario file. JSON is escaped only on a
// terminal, because the escapes would make it invalid for a parser.
void print_lab_result(const std::string& text, const LabRunOptions& options) {
  (void)write_stdout(options.is_json ? for_stdout(text, Lines::keep) : escape_controls(text, Lines::keep));
}

// Plays the scenario with its story, and writes the files that the flags ask for.
Result<std::unique_ptr<lab::Session>> record_lab_run(const lab::Protocol& protocol, const lab::Scenario& scenario,
                                                     const LabRunOptions& options, bool saves_as_written) {
  LabOutputFile trace(options.trace.value_or(""));
  lab::Listeners listeners{.wants_story = true, .wants_messages = options.is_verbose, .trace = nullptr};
  if (options.trace) {
    listeners.trace = [&trace](std::string_view line) {
      trace.write(line);
      trace.write("\n");
    };
  }
  auto played = play_lab_run(protocol, scenario, options, std::move(listeners));
  if (!played) {
    return std::unexpected(played.error());
  }
  LabOutputFile saved(options.save.value_or(""));
  if (options.save) {
    saved.write(saves_as_written ? lab::format_scenario(scenario) : (*played)->save());
  }
  for (LabOutputFile* file : {&trace, &saved}) {
    if (const auto closed = file->close(); !closed) {
      return std::unexpected(closed.error());
    }
  }
  return played;
}

// `json` has further keys for the result.
Result<bool> shrink_lab_run(const lab::Protocol& protocol, const lab::Scenario& scenario, const LabRunOptions& options,
                            lab::Fields json) {
  lab_running += " --shrink";
  const auto shrunk = lab::shrink(protocol, scenario);
  const auto played =
      shrunk ? record_lab_run(protocol, shrunk->scenario, options, true) : std::unexpected(shrunk.error());
  if (!played) {
    return std::unexpected(played.error());
  }
  const lab::Session& session = **played;
  const std::size_t lines_max = options.is_verbose ? lab::Recorder::story_lines_max + 1 : scenario_story_lines;
  json.add("shrunk", shrunk->fields());
  const std::string text = options.is_json ? lab_result_fields(session).append(json).json() + "\n"
                                           : format_lab_story(session, lines_max) + lab_verdict(session, true) +
                                                 describe_shrunk_run(*shrunk, options);
  print_lab_result(text, options);
  return false;
}

Result<bool> run_one_lab_seed(const lab::Protocol& protocol, const LabPlan& plan, const LabRunOptions& options) {
  note_lab_run(options, plan.scenario.setup.seed);
  if (options.wants_shrink) {
    const auto original = play_lab_run(protocol, plan.scenario, options, {});
    if (original && !(*original)->violations().empty()) {
      return shrink_lab_run(protocol, plan.scenario, options, {});
    }
  }
  const auto played = record_lab_run(protocol, plan.scenario, options, false);
  if (!played) {
    return std::unexpected(played.error());
  }
  const lab::Session& session = **played;
  const std::size_t lines_max = options.is_verbose ? lab::Recorder::story_lines_max + 1
                                : options.scenario ? scenario_story_lines
                                                   : random_story_lines;
  const std::string text = options.is_json
                               ? lab_result_fields(session).json() + "\n"
                               : format_lab_story(session, lines_max) + lab_verdict(session, plan.is_unchanged) +
                                     lab_next_commands(session, options);
  print_lab_result(text, options);
  return session.violations().empty() && (session.failures().empty() || !plan.is_unchanged);
}

Result<bool> run_lab_seeds(const lab::Protocol& protocol, lab::Scenario scenario, const LabRunOptions& options) {
  if (!options.wants_shrink && (options.trace || options.save || options.is_verbose)) {
    return lab::invalid("--trace, --save and --verbose describe one run, so with --seeds they need --shrink");
  }
  const std::string range = options.seeds.value_or("");
  const std::size_t dots = range.find("..");
  const auto first = lab::parse_seed(range.substr(0, dots));
  const auto last = dots == std::string::npos ? first : lab::parse_seed(range.substr(dots + 2));
  if (!first || !last || *first > *last || *last - *first >= lab_seeds_max) {
    return lab::invalid(
        fmt::format("--seeds: '{}' is not a range A..B of at most {} seeds, such as 1..1000", range, lab_seeds_max));
  }
  const std::uint64_t count = *last - *first + 1;
  std::uint64_t messages = 0;
  std::uint64_t commits = 0;
  std::vector<lab::Named> unchecked;  // The longest list of unchecked invariants that any seed produced.
  for (std::uint64_t done = 0; done < count; ++done) {
    scenario.setup.seed = *first + done;
    note_lab_run(options, scenario.setup.seed);
    const auto played = play_lab_run(protocol, scenario, options, {});
    if (!played) {
      return std::unexpected(played.error());
    }
    const lab::Session& session = **played;
    if (!session.violations().empty() && options.wants_shrink) {
      return shrink_lab_run(protocol, scenario, options, lab::Fields().add("seeds", done + 1));
    }
    if (!session.violations().empty()) {
      const std::string text = options.is_json
                                   ? lab_result_fields(session).add("seeds", done + 1).json() + "\n"
                                   : fmt::format("{}, seed {}\n{}", protocol.name, scenario.setup.seed,
                                                 lab_verdict(session, false) + lab_next_commands(session, options));
      print_lab_result(text, options);
      return false;
    }
    messages += session.counters().messages;
    commits += session.counters().commits;
    if (auto own = lab::unchecked_invariants(session.simulation()); own.size() > unchecked.size()) {
      unchecked = std::move(own);
    }
  }
  lab::Fields fields;
  fields.add("protocol", protocol.name).add("seeds", count).add("violations", lab::Words());
  fields.add("facts", lab::Fields().add("messages", messages).add("commits", commits));
  fields.add("not_checked", lab::unchecked_fields(unchecked));
  print_lab_result(options.is_json ? fields.json() + "\n"
                                   : fmt::format("{}, seeds {}..{}: {} messages, {} successful writes.\n{}",
                                                 protocol.name, *first, *last, messages, commits, what_held(unchecked)),
                   options);
  return true;
}

Result<bool> run_raft_script(const lab::BuiltInFile& script, const LabRunOptions& options) {
  LabRunOptions plain;
  plain.protocol = options.protocol;
  plain.scenario = options.scenario;
  if (lab_replay_command(options, 0) != lab_replay_command(plain, 0) || options.seed || options.seeds ||
      options.trace || options.save || options.is_json || options.wants_shrink) {
    return lab::invalid(fmt::format("{} is a script of the Raft core's tests, and takes no other flags", script.name));
  }
  const lab::ScriptResult result = lab::play_raft_script(script.text);
  std::puts(result.transcript.c_str());
  for (const std::string& failure : result.failures) {
    std::printf("EXPECTATION FAILED: %s\n", failure.c_str());
  }
  if (result.failures.empty()) {
    std::puts("The run went as the script expects.");
  }
  // A script can pass and still violate an invariant, because some disable a safeguard on purpose to show the effect.
  const bool is_violated = result.transcript.contains("\nVIOLATED: ");
  if (is_violated) {
    std::printf("Replay: quorate lab run raft --scenario %s\n", std::string(script.name).c_str());
  }
  return result.failures.empty() && !is_violated;
}

}  // namespace

Result<bool> run_lab(const LabRunOptions& options) {
  const auto protocol = lab::find_protocol(options.protocol);
  if (!protocol) {
    return std::unexpected(protocol.error());
  }
  for (const lab::BuiltInFile& script : lab::built_in_raft_scripts()) {
    if (options.protocol == "raft" && options.scenario == script.name) {
      return run_raft_script(script, options);
    }
  }
  const auto plan = plan_lab_run(**protocol, options);
  if (!plan) {
    return std::unexpected(plan.error());
  }
  return options.seeds ? run_lab_seeds(**protocol, plan->scenario, options)
                       : run_one_lab_seed(**protocol, *plan, options);
}

}  // namespace quorate::cli
