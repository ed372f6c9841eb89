#include "programs/cli/config_flags.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <string_view>
#include <utility>

#include "programs/cli/help_format.hpp"
#include "programs/server/config/settings.hpp"
#include "support/net/address.hpp"

namespace quorate::cli {

namespace {

std::vector<const server::Setting*> settings_with_flags() {
  std::vector<const server::Setting*> chosen;
  for (const server::Setting& setting : server::settings()) {
    if (setting.effect == server::Effect::active) {
      chosen.push_back(&setting);
    }
  }
  return chosen;
}

// Returns the help text for a common setting, or an empty string for any other. The help omits the other settings so
// that it fits on two screens.
std::string_view summary_of(const server::Setting& setting) {
  using Summary = std::pair<std::string_view, std::string_view>;
  constexpr std::array summaries = {
      Summary{"clientPort", "Port for clients; 0 picks a free port, or opens none if secureClientPort is set"},
      Summary{"dataDir", "Directory for snapshots and the log"},
      Summary{"dataLogDir", "Separate directory for the log"},
      Summary{"tickTime", "Basic time unit in milliseconds"},
      Summary{"maxClientCnxns", "Maximum connections from one client address"},
      Summary{"myid", "This server's id, instead of the file myid"},
  };
  const auto* const found = std::ranges::find(summaries, setting.name, &Summary::first);
  return found == summaries.end() ? std::string_view() : found->second;
}

bool is_number(const std::string& text) {
  return !text.empty() && std::ranges::all_of(text, [](unsigned char c) { return std::isdigit(c) != 0; });
}

void take_listen(const std::string& listen, std::vector<server::FlagValue>& flags, server::ConfigReading& trouble) {
  if (listen.empty()) {
    return;
  }
  if (is_number(listen)) {
    flags.push_back({"clientPort", listen, "--listen"});
    return;
  }
  const Result<net::HostPort> address = net::parse_host_port(listen, 2181);
  if (!address) {
    trouble.error("--listen", address.error().message);
    return;
  }
  flags.push_back({"clientPortAddress", address->host, "--listen"});
  flags.push_back({"clientPort", std::to_string(address->port), "--listen"});
}

// The start scripts pass a password as @FILE, because the arguments are visible until this process has blanked them.
void take_assignment(const std::string& given, std::vector<server::FlagValue>& flags, server::ConfigReading& trouble) {
  std::string assignment = given;
  if (given.starts_with('@') && !given.contains('=')) {
    const Result<std::string> text = server::read_config_file(given.substr(1));
    if (!text) {
      trouble.error("--set " + given, text.error().message);
      return;
    }
    assignment = text->substr(0, text->size() - (text->ends_with('\n') ? 1 : 0));
  }
  const std::size_t equals = assignment.find('=');
  if (equals == std::string::npos) {
    trouble.error("--set", "expected --set NAME=VALUE");
    return;
  }
  const std::string name = assignment.substr(0, equals);
  flags.push_back({name, assignment.substr(equals + 1), "--set " + name});
}

// Reads ZooKeeper's positional arguments (operations 1.1). A single one is the configuration file, which is returned.
// Otherwise they are clientPort dataDir [tickTime [maxClientCnxns]], and are added to `flags`.
std::string take_positional(const std::vector<std::string>& positional, std::vector<server::FlagValue>& flags) {
  if (positional.size() == 1) {
    return positional.front();
  }
  constexpr std::array<const char*, 4> names = {"clientPort", "dataDir", "tickTime", "maxClientCnxns"};
  for (std::size_t at = 0; at < std::min(positional.size(), names.size()); ++at) {
    flags.push_back({names[at], positional[at], "argument " + std::to_string(at + 1)});
  }
  return {};
}

}  // namespace

std::shared_ptr<ConfigArguments> add_config_arguments(CLI::App& command) {
  auto arguments = std::make_shared<ConfigArguments>();
  command.add_option("-c,--config", arguments->config_path, "Configuration file in zoo.cfg format")->type_name("FILE");
  command
      .add_option("file", arguments->positional,
                  "Configuration file, or ZooKeeper's arguments: clientPort dataDir [tickTime [maxClientCnxns]]")
      ->expected(0, 4);
  command.add_option("--listen", arguments->listen, "Client address: PORT, HOST or HOST:PORT")->type_name("ADDRESS");
  command
      .add_option("--set", arguments->assignments,
                  "Set any setting; may be repeated. @FILE reads one NAME=VALUE from a file")
      ->type_name("NAME=VALUE")
      ->take_all()
      ->allow_extra_args(false);
  const std::vector<const server::Setting*> settings = settings_with_flags();
  arguments->flag_values.resize(settings.size());
  for (std::size_t at = 0; at < settings.size(); ++at) {
    const server::Setting& setting = *settings[at];
    const std::string_view summary = summary_of(setting);
    const auto keep = [slot = &arguments->flag_values[at]](const std::string& value) { *slot = value; };
    command.add_option_function<std::string>(server::flag_of(setting), keep, std::string(summary))
        ->group(summary.empty() ? unlisted_group : "Common settings");
  }
  command.footer(
      "Every setting that has an effect is also a flag: `tickTime` is `--tick-time`. For all settings, see "
      "docs/settings.md or run `quorate check-config --markdown`.");
  return arguments;
}

server::ConfigReading read_configuration(const ConfigArguments& arguments) {
  std::vector<server::FlagValue> flags;
  server::ConfigReading trouble;
  std::string path = take_positional(arguments.positional, flags);
  if (!arguments.config_path.empty()) {
    path = arguments.config_path;
  }
  const std::vector<const server::Setting*> settings = settings_with_flags();
  for (std::size_t at = 0; at < settings.size(); ++at) {
    const server::Setting& setting = *settings[at];
    // Ignore an empty value, such as one from an unset shell variable. Security settings are the exception, because
    // ignoring the flag would silently turn the protection off.
    const bool needs_value = setting.protection == server::Protection::when_true || setting.name == "clusterSecretFile";
    if (const std::optional<std::string> value =
            at < arguments.flag_values.size() ? arguments.flag_values[at] : std::nullopt;
        value && (needs_value || !value->empty())) {
      flags.push_back({std::string(setting.name), *value, server::flag_of(setting)});
    }
  }
  take_listen(arguments.listen, flags, trouble);
  for (const std::string& assignment : arguments.assignments) {
    take_assignment(assignment, flags, trouble);
  }
  server::ConfigReading reading = server::load_config(path, std::move(flags));
  std::error_code ignored;
  reading.config.file = path.empty() ? path : std::filesystem::absolute(path, ignored).string();
  reading.findings.insert(reading.findings.begin(), trouble.findings.begin(), trouble.findings.end());
  return reading;
}

}  // namespace quorate::cli
