// The entry point of the quorate binary. Each command or group of commands has its own source file.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <fmt/format.h>
#include <memory>
#include <new>
#include <span>
#include <string>
#include <vector>

#include "base/display/visible.hpp"
#include "cli/commands.hpp"
#include "cli/connect/terminal.hpp"
#include "cli/guard/definitions.hpp"
#include "cli/guard/guard.hpp"
#include "cli/help_format.hpp"
#include "cli/lab/lab.hpp"
#include "cli/mistakes.hpp"
#include "cli/play/play.hpp"
#include "client/io/sasl_login.hpp"
#include "server/process/exit_codes.hpp"
#include "server/process/process_facts.hpp"
#include "server/process/version.hpp"

namespace {

// Whether `word`, the first argument, is neither a flag nor a known command. This is checked before parsing, because
// CLI11's own error says only that a command is required.
bool is_unknown_command(const CLI::App& app, const std::string& word) {
  return !word.empty() && !word.starts_with('-') &&
         app.get_subcommands([&word](const CLI::App* command) { return command->check_name(word); }).empty();
}

// Prints the parse error, or the help or version text, which CLI11 also delivers as a ParseError.
void report_parse_error(const CLI::App& app, const CLI::ParseError& error, const std::vector<std::string>& words) {
  if (error.get_exit_code() == 0) {
    app.exit(error);
  } else if (const std::string unknown = quorate::cli::describe_unknown_subcommand(app); !unknown.empty()) {
    std::fputs(unknown.c_str(), stderr);
  } else {
    app.exit(error);
    std::fputs(quorate::cli::suggest_options(app, words).c_str(), stderr);
  }
}

int print_help(const CLI::App& app, const std::vector<std::string>& words) {
  const CLI::App* command = &app;
  std::string path = app.get_name();
  if (words.size() == 1 && words.front() == "connection") {
    std::fputs(quorate::cli::connection_help().c_str(), stdout);
    return 0;
  }
  for (const std::string& word : words) {
    const auto found =
        command->get_subcommands([&word](const CLI::App* each) { return !word.empty() && each->check_name(word); });
    if (found.empty()) {
      std::fputs(quorate::cli::describe_unknown_command(*command, path, std::span(&word, 1)).c_str(), stderr);
      return static_cast<int>(quorate::server::ExitCode::invalid_config);
    }
    command = found.front();
    path += " " + command->get_name();
  }
  std::fputs(command->get_formatter()->make_help(command, path, CLI::AppFormatMode::Normal).c_str(), stdout);
  return 0;
}

void add_help(CLI::App& app, int& exit_code) {
  const auto words = std::make_shared<std::vector<std::string>>();
  CLI::App* command = app.add_subcommand("help", "Print the help of a command, or list all commands");
  command
      ->add_option("command", *words,
                   "The command and its subcommand, or connection for the options that name a cluster and log in")
      ->type_name("NAME");
  command->callback([&app, words, &exit_code] { exit_code = print_help(app, *words); });
}

int run(int count, char** arguments) {
  CLI::App app{"Quorate: a coordination service compatible with ZooKeeper clients", "quorate"};
  app.formatter(std::make_shared<quorate::cli::HelpFormat>());  // Subcommands inherit the formatter.
  app.set_version_flag("--version", fmt::format("quorate {} ({}, {})", quorate::server::version(),
                                                quorate::server::commit(), quorate::server::commit_date()));
  app.require_subcommand(1);
  app.failure_message([](const CLI::App* command, const CLI::Error& error) {
    return quorate::cli::escape_controls(quorate::visible_text(CLI::FailureMessage::simple(command, error)),
                                         quorate::cli::Lines::keep);
  });
  int exit_code = 0;
  quorate::cli::add_serve(app, exit_code);
  quorate::cli::add_up(app, exit_code);
  quorate::cli::add_init(app, exit_code);
  quorate::cli::add_client_commands(app, exit_code);
  const auto wrapped = quorate::cli::guard::cut_wrapped_command(count, arguments);
  quorate::cli::guard::add_wrappers(app, wrapped.value_or(std::vector<std::string>{}), exit_code);
  quorate::cli::add_members(app, exit_code);
  quorate::cli::add_limit(app, exit_code);
  quorate::cli::add_access(app, exit_code);
  quorate::cli::add_report_commands(app, exit_code);
  quorate::cli::add_check_config(app, exit_code);
  quorate::cli::add_bench(app, exit_code);
  quorate::cli::add_data_commands(app, exit_code);
  quorate::cli::add_migrate(app, exit_code);
  quorate::cli::add_sim(app, exit_code);
  quorate::cli::add_lab(app, exit_code);
  quorate::cli::add_play(app, exit_code);
  quorate::cli::add_generate(app, exit_code);
  add_help(app, exit_code);
  quorate::cli::add_exit_codes(app);
  constexpr int invalid = static_cast<int>(quorate::server::ExitCode::invalid_config);
  if (count < 2) {
    std::fputs(app.help().c_str(), stdout);
    return invalid;  // Fail, so that a service file that omits the command does not seem to work.
  }
  const std::vector<std::string> given(arguments + 1, arguments + count);
  if (is_unknown_command(app, given.front())) {
    std::fputs(quorate::cli::describe_unknown_command(app, app.get_name(), given).c_str(), stderr);
    return invalid;
  }
  std::vector<std::string> words = given;
  quorate::cli::translate_zkcli_flags(app, words);
  std::ranges::reverse(words);  // CLI11 expects the arguments in reverse order.
  try {
    app.parse(words);
  } catch (const CLI::ParseError& error) {
    report_parse_error(app, error, given);
    // Wrappers such as `quorate lock` exit with their child's exit code. They report invalid arguments with
    // `exit_failed`, because the usual code 2 could be mistaken for the child's.
    return error.get_exit_code() == 0 ? 0 : wrapped ? quorate::cli::guard::exit_failed : invalid;
  }
  return exit_code;
}

}  // namespace

int main(int count, char** arguments) {
  quorate::server::fit_allocator_to_address_space();
  // Our code reports errors without exceptions, but libraries may throw.
  try {
    const int exit_code = run(count, arguments);
    if (quorate::client::is_login_running()) {
      std::fflush(nullptr);
      std::_Exit(exit_code);
    }
    return exit_code;
  } catch (const std::bad_alloc&) {
    std::fputs("quorate: out of memory; check ulimit -v. All acknowledged writes are on disk\n", stderr);
    return static_cast<int>(quorate::server::ExitCode::unexpected);
  } catch (const std::exception& error) {
    std::fprintf(stderr, "quorate: %s\n", error.what());
    return static_cast<int>(quorate::server::ExitCode::unexpected);
  }
}
