// The command lines of why, sessions, locks, top, doctor and correct-time.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <memory>
#include <string>

#include "programs/cli/commands.hpp"
#include "programs/cli/config_flags.hpp"
#include "programs/cli/connect/flags.hpp"
#include "programs/cli/reports/commands.hpp"
#include "support/base/display/shell_word.hpp"
#include "support/base/text.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"

namespace quorate::cli {

namespace {

using reports::ReportOptions;

std::string check_session_id(const std::string& text) {
  const bool is_id = text.starts_with("0x") ? parse_number<std::uint64_t>(text.substr(2), 16).has_value()
                                            : parse_number<std::int64_t>(text).has_value();
  return is_id ? "" : "a session id is 0x and up to 16 hexadecimal digits, or a decimal number";
}

void add_session_id(CLI::App& command, ReportOptions& options) {
  command.add_option("id", options.session, "The session id, such as 0x100000000000002")
      ->required()
      ->check(CLI::Validator(check_session_id, ""));
}

void add_report_limit(CLI::App& command, ReportOptions& options, std::size_t most, const char* description) {
  command.add_option("--limit", options.limit, description)
      ->type_name("N")
      ->check(CLI::Range(std::size_t{1}, most).description(""));
}

void add_report_flags(CLI::App& command, ReportOptions& options) {
  add_admin_flags(command, options.connection);
  command.add_flag("--json", options.as_json, "Print the answer of the HTTP API");
}

void add_why(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand("why", "Explain why a session ended, or why the leader changed");
  command->require_subcommand(1);
  const auto options = std::make_shared<ReportOptions>();
  CLI::App* session = command->add_subcommand("session", "Explain why a session ended, or show that it is alive");
  add_session_id(*session, *options);
  session->callback([options, &exit_code] { exit_code = reports::run_why_session(*options); });
  CLI::App* leader = command->add_subcommand("leader", "List the latest leader changes and outages with their reasons");
  add_report_limit(*leader, *options, admin::LeaderHistory::changes_max, "How many changes to list. Default: 10");
  leader->callback([options, &exit_code] { exit_code = reports::run_why_leader(*options); });
  for (CLI::App* question : {session, leader}) {
    add_report_flags(*question, *options);
  }
}

void add_sessions(CLI::App& app, int& exit_code) {
  CLI::App* command =
      app.add_subcommand("sessions", "List the sessions of the whole cluster, show or end one, or spread them");
  command->require_subcommand(0, 1);
  const auto options = std::make_shared<ReportOptions>();
  CLI::Option* ended =
      command->add_flag("--ended", options->is_ended, "List the latest sessions that expired or were ended, and why");
  command->add_flag("--closed", options->with_closed, "Also list those that their clients closed")->needs(ended);
  command->add_option("--on", options->server, "List only the sessions of this server")
      ->type_name("ID")
      ->check(CLI::Range(std::int64_t{0}, std::int64_t{INT64_MAX}).description(""))
      ->excludes(ended);
  add_report_limit(*command, *options, 1'000'000,
                   "How many to list. Default: 10000. With --ended, the default is 50 and the maximum 100");
  add_report_flags(*command, *options);
  CLI::App* show = command->add_subcommand("show", "Show a session with its ephemeral znodes and watches");
  CLI::App* end =
      command->add_subcommand("end", "End a session, which deletes its ephemeral znodes. It needs the super user");
  for (CLI::App* verb : {show, end}) {
    add_session_id(*verb->fallthrough(), *options);
  }
  CLI::App* spread = command->add_subcommand(
      "spread", "Disconnect clients until the named servers have about equally many. It needs the super user");
  spread->fallthrough()->add_flag("--yes", options->is_confirmed, "Do it. Without this flag, only the plan is shown");
  command->final_callback([options, show, end, spread, &exit_code] {
    if (spread->parsed()) {
      exit_code = reports::run_spread_sessions(*options);
      return;
    }
    exit_code = end->parsed()
                    ? reports::run_end_session(*options)
                    : (show->parsed() ? reports::run_show_session(*options) : reports::run_sessions(*options));
  });
}

void add_locks(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand("locks", "List the locks and elections, with their holders and waiters");
  const auto options = std::make_shared<ReportOptions>();
  command->add_option("path", options->path, "List only those at or below this path. Default: /")->type_name("PATH");
  command->add_flag("--exact", options->is_exact, "Read the path as one lock, whatever its children are called");
  add_report_limit(*command, *options, 1000, "How many contenders to list for each lock. Default: 10");
  add_report_flags(*command, *options);
  command->callback([options, &exit_code] { exit_code = reports::run_locks(*options); });
}

void add_top(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand("top", "Show who causes the cluster's traffic. In a terminal it refreshes");
  const auto options = std::make_shared<ReportOptions>();
  command
      ->add_option("--by", options->groups,
                   "The lists to show, separated by commas: address, identity, operation, path, session. "
                   "Default: the first four")
      ->type_name("LISTS")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::IsMember({"address", "identity", "operation", "path", "session"}).description(""));
  command
      ->add_option("--sort", options->sort,
                   "Rank by requests, bytes, sessions, or cost, which combines all three. Default: cost")
      ->type_name("ORDER")
      ->check(CLI::IsMember({"cost", "requests", "bytes", "sessions"}).description(""));
  command->add_option("--depth", options->depth, "Sum paths by so many levels. Default: 0, whole paths")
      ->type_name("N")
      ->check(CLI::Range(std::size_t{0}, std::size_t{100}).description(""));
  add_report_limit(*command, *options, 100, "How many rows each list has. Default: 10, or what fits the terminal");
  command->add_option("--interval", options->interval_seconds, "The pause between two refreshes. Default: 2")
      ->type_name("SECONDS")
      ->check(CLI::Range(std::int64_t{1}, std::int64_t{3600}).description(""));
  command->add_flag("--once", options->is_once, "Print once, also in a terminal");
  add_report_flags(*command, *options);
  command->callback([options, &exit_code] { exit_code = reports::run_top(*options); });
}

// Returns the doctor's command line without the statements, which change from call to call, and without passwords.
std::string doctor_command_of(const CLI::App& command) {
  constexpr auto left_out =
      std::to_array<std::string_view>({"--gone", "--mounts-checked", "--keep", "--backup", "--rows", "--json"});
  std::string line = "quorate doctor";
  for (const CLI::Option* option : command.get_options()) {
    const std::string name = option->get_name();
    for (const std::string& value : std::ranges::count(left_out, name) > 0 ? CLI::results_t() : option->results()) {
      const bool is_secret = name == "--auth" || name.ends_with("password");
      line += " " + name + (option->get_expected_max() == 0 ? "" : " " + (is_secret ? "SECRET" : shell_word(value)));
    }
  }
  return line;
}

void add_statement_flags(CLI::App& command, ReportOptions& options) {
  const CLI::Validator is_id = CLI::Range(std::int64_t{0}, std::int64_t{INT64_MAX}).description("");
  for (CLI::Option* option :
       {command.add_option("--gone", options.gone, "These servers and their data are gone for good"),
        command.add_option("--mounts-checked", options.mounts_checked,
                           "These servers have no missing or hidden volume that could return")}) {
    option->type_name("IDS")->delimiter(',')->allow_extra_args(false)->check(is_id);
  }
  command.add_option("--keep", options.kept, "Where the servers hold different histories, keep this server's")
      ->type_name("ID")
      ->check(is_id);
  command.add_option("--backup", options.backup, "Consider this file of quorate backup as a source")->type_name("FILE");
  command.add_option("--rows", options.report_files, "Use the rows that doctor --json has printed on another host")
      ->type_name("FILE")
      ->allow_extra_args(false);
}

void add_doctor(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand(
      "doctor", "Examine a running, stuck or stopped cluster, and print its risks and the next step");
  const auto options = std::make_shared<ReportOptions>();
  command->add_option("--ignore", options->ignored, "Leave out the findings with these ids, such as shared_host")
      ->type_name("IDS")
      ->delimiter(',')
      ->allow_extra_args(false);
  const auto config = std::make_shared<ConfigArguments>();
  command
      ->add_option("--config", config->config_path,
                   "This host's zoo.cfg. If its server is stopped, read the data directory")
      ->type_name("FILE");
  add_statement_flags(*command, *options);
  add_report_flags(*command, *options);
  command->callback([command, config, options, &exit_code] {
    options->doctor_command = doctor_command_of(*command);
    const auto local =
        config->config_path.empty() ? nullptr : std::make_unique<server::ConfigReading>(read_configuration(*config));
    exit_code = reports::run_doctor(*options, local.get());
  });
}

void add_correct_time(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand(
      "correct-time", "Set the cluster's time to what the servers' clocks show. It needs the super user");
  const auto options = std::make_shared<ReportOptions>();
  add_report_flags(*command, *options);
  command->callback([options, &exit_code] { exit_code = reports::run_correct_time(*options); });
}

}  // namespace

void add_report_commands(CLI::App& app, int& exit_code) {
  for (const auto add : {add_sessions, add_locks, add_top, add_why, add_doctor, add_correct_time}) {
    add(app, exit_code);
  }
}

}  // namespace quorate::cli
