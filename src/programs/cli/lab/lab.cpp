// quorate lab: the subcommands and their flags.

#include "programs/cli/lab/lab.hpp"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <fmt/format.h>
#include <memory>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/connect/text.hpp"
#include "programs/cli/lab/catalog.hpp"
#include "programs/cli/lab/challenge.hpp"
#include "programs/cli/lab/history.hpp"
#include "programs/cli/lab/output_file.hpp"
#include "programs/cli/lab/run.hpp"
#include "programs/cli/lab/spread.hpp"
#include "programs/server/process/exit_codes.hpp"
#include "replicated_log/paxos/decree_search.hpp"
#include "simulation/lab/compare/comparison.hpp"
#include "simulation/lab/compare/report.hpp"
#include "simulation/lab/protocols.hpp"
#include "support/base/display/visible.hpp"

namespace quorate::cli {
namespace {

int report_lab_error(const Error& error) {
  constexpr std::size_t message_bytes_max = 1500;  // The message may quote input of any length.
  const std::string message = excerpt(error.message, message_bytes_max);
  std::fprintf(stderr, "quorate lab: %s\n", escape_controls(visible_text(message), Lines::keep).c_str());
  return static_cast<int>(server::ExitCode::invalid_config);
}

// Returns 0 if the invariants held, and 1 if they did not. An error is reported and yields 2.
int lab_exit_code(const Result<bool>& has_held) {
  return !has_held ? report_lab_error(has_held.error()) : *has_held ? 0 : 1;
}

void add_lab_run(CLI::App& parent, int& exit_code) {
  CLI::App* command = parent.add_subcommand("run", "Run a protocol and tell what happens");
  const auto options = std::make_shared<LabRunOptions>();
  const auto value = [command](const char* flag, std::optional<std::string>& target, const char* type,
                               const char* help) {
    return command->add_option_function<std::string>(
                      flag, [&target](const std::string& text) { target = text; }, help)
        ->type_name(type);
  };
  const auto values = [command](const char* flag, std::vector<std::string>& target, const char* type,
                                const char* help) {
    command->add_option(flag, target, help)->type_name(type)->allow_extra_args(false);
  };
  command->add_option("protocol", options->protocol, "A protocol from `quorate lab list`")->required();
  auto* scenario = value("--scenario", options->scenario, "NAME|FILE", "A built-in scenario, or a scenario file");
  auto* seed = value("--seed", options->seed, "S", "The seed, which determines the whole run; default 1");
  value("--seeds", options->seeds, "A..B", "Run these seeds, and stop at the first violation")->excludes(seed);
  value("--servers", options->servers, "N", "The number of servers");
  value("--variant", options->variant, "NAME", "A wrong variant of the protocol, or none");
  values("--set", options->parameters, "NAME=VALUE", "A parameter from `quorate lab explain`");
  value("--faults", options->faults, "random|none",
        "Faults chosen by the seed; default random, unless a flag asks for a fault")
      ->check(CLI::IsMember({"random", "none"}).description(""))
      ->excludes(scenario);
  value("--duration", options->duration, "TIME", "How long the workload and the faults last, such as 30s")
      ->excludes(scenario);
  value("--loss", options->loss, "P", "Lose this share of the messages, such as 0.2");
  value("--duplicate", options->duplicate, "P", "Duplicate this share of the messages");
  value("--delay", options->delay, "P", "Delay this share of the messages by up to 30 times the latency");
  value("--latency", options->latency, "LOW..HIGH", "The one-way latency of all links; default 4ms..6ms");
  values("--partition", options->partitions, "SIDES@TIME", "Split the network, such as 1,2/3,4,5@2s..6s");
  values("--cut", options->cuts, "FROM/TO@TIME", "Cut a link in one direction, such as 1/2@2s..6s");
  values("--crash", options->crashes, "NODES@TIME", "Crash nodes, such as leader@3s, or 1@3s..5s with a restart");
  values("--pause", options->pauses, "NODES@TIME", "Pause nodes, such as 1@3s..5s");
  values("--clock", options->clocks, "NODES:JUMP@TIME", "Make clocks jump, such as 1:+5s@3s");
  value("--trace", options->trace, "FILE", "Write every event to this file, as JSON lines");
  value("--save", options->save, "FILE", "Write the run as a scenario file, to edit and run again");
  command->add_flag("--shrink", options->wants_shrink, "Reduce a run that violates an invariant to a short scenario");
  command->add_flag("--verbose", options->is_verbose, "Tell the whole story, with every message");
  command->add_flag("--json", options->is_json, "Print the final state and the result as JSON");
  command->callback([options, &exit_code] { exit_code = lab_exit_code(run_lab(*options)); });
}

struct LabCompareOptions {
  std::uint64_t seeds = lab::compare::usual_seeds;
  bool is_json = false;
  std::optional<std::string> svg;
};

Result<bool> compare_lab_protocols(const LabCompareOptions& options) {
  const Result<lab::compare::Comparison> comparison = lab::compare::measure(options.seeds);
  if (!comparison) {
    fmt::print(stderr, "quorate lab: {}\n", comparison.error().message);
    return false;
  }
  if (options.svg) {
    LabOutputFile file(*options.svg);
    file.write(as_svg(*comparison));
    if (const Result<void> closed = file.close(); !closed) {
      return std::unexpected(closed.error());
    }
  }
  std::fputs((options.is_json ? as_json(*comparison) : as_text(*comparison)).c_str(), stdout);
  return true;
}

void add_lab_compare(CLI::App& parent, int& exit_code) {
  CLI::App* command = parent.add_subcommand("compare", "Run one workload on Raft, Multi-Paxos, Zab and Basic Paxos");
  const auto options = std::make_shared<LabCompareOptions>();
  command->add_option("--runs", options->seeds, "Average over the seeds 1 to N, at most 1000; default 100")
      ->type_name("N")
      ->check(CLI::Range(1, static_cast<int>(lab::compare::seeds_max)).description(""));
  command->add_flag("--json", options->is_json, "Print JSON");
  command
      ->add_option_function<std::string>(
          "--svg", [options](const std::string& path) { options->svg = path; }, "Also write plots to this file")
      ->type_name("FILE");
  command->callback([options, &exit_code] { exit_code = lab_exit_code(compare_lab_protocols(*options)); });
}

bool explore_paxos(unsigned ballots) {
  const paxos::SearchResult result = paxos::search_decree(ballots);
  fmt::print("Basic Paxos with 3 acceptors and 2 proposers, {} ballot{} each.\n", ballots, ballots == 1 ? "" : "s");
  fmt::print("{} states, {} of them with a chosen value; {} transitions.\n", result.states, result.states_with_a_value,
             result.transitions);
  fmt::print("{}.\n",
             result.violation.empty() ? "The invariants hold in every state" : "VIOLATED: " + result.violation);
  return result.violation.empty();
}

void add_lab_explore(CLI::App& parent, int& exit_code) {
  CLI::App* command = parent.add_subcommand("explore", "Check every state of Basic Paxos with three servers");
  const auto ballots = std::make_shared<unsigned>(2);
  command->add_option("--ballots", *ballots, "The ballots of each of the two proposers, 1 or 2; default 2")
      ->type_name("N")
      ->check(CLI::Range(1, 2).description(""));
  command->callback([ballots, &exit_code] { exit_code = explore_paxos(*ballots) ? 0 : 1; });
}

void add_lab_spread(CLI::App& parent, int& exit_code) {
  CLI::App* command = parent.add_subcommand(
      "spread", "Draw how many periods gossip needs to spread a write. Exit 1: more than its bound allows");
  const auto options = std::make_shared<LabSpreadOptions>();
  command->add_option("--servers", options->servers, "The number of members, 2 to 512; default 64")->type_name("N");
  command->add_option("--seeds", options->seeds, "One run for each seed; default 1..100")->type_name("A..B");
  command->add_option("--loss", options->loss, "Lose this share of the messages, such as 0.1")->type_name("P");
  command->callback([options, &exit_code] { exit_code = lab_exit_code(show_lab_spread(*options)); });
}

void add_lab_history(CLI::App& parent, int& exit_code) {
  CLI::App* command =
      parent.add_subcommand("history", "Say whether a client history is linearizable, sequential or causal");
  const auto name = std::make_shared<std::string>();
  command->add_option("history", *name, "A built-in history or a file; without one, list the built-in histories");
  command->callback([name, &exit_code] {
    if (const Result<std::string> text = name->empty() ? list_lab_histories() : explain_lab_history(*name)) {
      std::fputs(escape_controls(*text, Lines::keep).c_str(), stdout);
    } else {
      exit_code = report_lab_error(text.error());
    }
  });
}

void add_lab_challenge(CLI::App& parent, int& exit_code) {
  CLI::App* command = parent.add_subcommand(
      "challenge", "Break a protocol yourself, and have your answer graded. Exit 1: the answer does not solve it");
  const auto options = std::make_shared<LabChallengeOptions>();
  const auto value = [command](const char* flag, std::optional<std::string>& target, const char* help) {
    return command->add_option_function<std::string>(flag, [&target](const std::string& text) { target = text; }, help);
  };
  auto* name = value("name", options->name, "The challenge; without one, list the challenges");
  auto* answer = value("--answer", options->answer_file, "Grade this file of at most 64 KiB; - is standard input");
  answer->type_name("FILE")->needs(name);
  auto* hint = value("--hint", options->hint, "Print the first N hints")->type_name("N")->needs(name)->excludes(answer);
  command->add_flag("--solution", options->wants_solution, "Print a solution and its explanation")
      ->needs(name)
      ->excludes(answer)
      ->excludes(hint);
  command->add_flag("--verbose", options->is_verbose, "Tell the answer's whole story, with every message")
      ->needs(answer);
  command->callback([options, &exit_code] { exit_code = lab_exit_code(run_lab_challenge(*options)); });
}

}  // namespace

void add_lab(CLI::App& app, int& exit_code) {
  CLI::App* lab = app.add_subcommand("lab", "Run, study and break distributed protocols in a simulated network");
  lab->require_subcommand(1);

  CLI::App* list = lab->add_subcommand("list", "List the protocols with their scenarios and wrong variants");
  const auto is_json = std::make_shared<bool>(false);
  list->add_flag("--json", *is_json, "Print JSON");
  list->callback(
      [is_json] { std::fputs((*is_json ? list_lab_protocols_as_json() : list_lab_protocols()).c_str(), stdout); });

  add_lab_run(*lab, exit_code);
  add_lab_challenge(*lab, exit_code);
  add_lab_compare(*lab, exit_code);
  add_lab_explore(*lab, exit_code);
  add_lab_spread(*lab, exit_code);
  add_lab_history(*lab, exit_code);

  CLI::App* explain = lab->add_subcommand("explain", "Say what a protocol promises and what it does not");
  const auto name = std::make_shared<std::string>();
  explain->add_option("protocol", *name, "A protocol from `quorate lab list`")->required();
  explain->callback([name, &exit_code] {
    if (const auto protocol = lab::find_protocol(*name)) {
      std::fputs(explain_lab_protocol(**protocol).c_str(), stdout);
    } else {
      exit_code = report_lab_error(protocol.error());
    }
  });
}

}  // namespace quorate::cli
