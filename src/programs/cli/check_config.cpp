// quorate check-config: prints the effective settings and where each value comes from.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <fmt/format.h>
#include <memory>
#include <string>

#include "programs/cli/commands.hpp"
#include "programs/cli/config_flags.hpp"
#include "programs/cli/init/config_facts.hpp"
#include "programs/server/config/config.hpp"
#include "programs/server/config/settings.hpp"
#include "programs/server/process/exit_codes.hpp"
#include "programs/server/process/logging.hpp"
#include "programs/server/startup/start_check.hpp"
#include "replicated_log/formats/quorum_groups.hpp"

namespace quorate::cli {

namespace {

// Escapes the line as the server's log does, because a configuration file may contain arbitrary bytes.
void write_line(const std::string& line, std::FILE* to) {
  std::fputs((server::escape_line(line, server::LogFormat::text) + "\n").c_str(), to);
}

int print_shell_facts(const std::string& path, const std::string& myid) {
  const Result<std::string> facts = init::shell_facts(path, myid);
  if (!facts) {
    write_line(facts.error().message, stderr);
    return static_cast<int>(server::ExitCode::invalid_config);
  }
  std::fputs(facts->c_str(), stdout);
  return 0;
}

int check(const ConfigArguments& arguments) {
  server::ConfigReading reading = read_configuration(arguments);
  server::resolve_machine_defaults(reading);
  server::ExitCode code = server::ExitCode::invalid_config;
  if (reading.is_usable()) {
    const server::StartCheck start = server::check_start(reading.config);
    code = start.code;
    reading.findings.insert(reading.findings.end(), start.findings.begin(), start.findings.end());
  }
  std::size_t widest_name = 0;
  std::size_t widest_value = 0;
  for (const server::Effective& each : reading.effective) {
    widest_name = std::max(widest_name, each.setting->name.size());
    widest_value = std::max(widest_value, std::min<std::size_t>(each.value.size(), 40));
  }
  for (const server::Effective& each : reading.effective) {
    const bool has_effect =
        each.setting->effect == server::Effect::active || each.setting->effect == server::Effect::implied;
    write_line(fmt::format("{:<{}}  {:<{}}  {}{}", each.setting->name, widest_name, each.value, widest_value,
                           each.origin, has_effect ? "" : " (no effect)"),
               stdout);
  }
  if (const QuorumGroups& groups = reading.config.cluster.groups; !groups.empty()) {
    write_line(fmt::format("{:<{}}  {}", "groups", widest_name, formats::describe_groups(groups)), stdout);
  }
  for (const server::Finding& finding : reading.findings) {
    write_line(server::describe(finding), stderr);
  }
  return static_cast<int>(code);
}

}  // namespace

void add_check_config(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand(
      "check-config", "Show the effective settings and their sources; exit with the code that serve would fail with");
  const std::shared_ptr<ConfigArguments> arguments = add_config_arguments(*command);
  auto markdown = std::make_shared<bool>(false);
  command->add_flag("--markdown", *markdown, "Print the settings reference as Markdown instead");
  auto shell_id = std::make_shared<std::string>();
  command
      ->add_option("--shell", *shell_id,
                   "Print the file's paths and addresses for this server id instead, for the scripts of quorate init")
      ->type_name("ID")
      ->needs("--config");
  command->callback([command, arguments, markdown, shell_id, &exit_code] {
    if (command->count("--shell") > 0) {
      exit_code = print_shell_facts(arguments->config_path, *shell_id);
    } else if (*markdown) {
      std::fputs(server::settings_as_markdown().c_str(), stdout);
    } else {
      exit_code = check(*arguments);
    }
  });
}

}  // namespace quorate::cli
