// quorate init: writes the files of a secured cluster, and changes its clients, hosts and secrets.

#include <CLI/CLI.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "programs/cli/commands.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/init/changes.hpp"
#include "programs/cli/init/directory.hpp"
#include "programs/cli/init/rotation.hpp"

namespace quorate::cli::init {
namespace {

struct InitArguments {
  std::vector<std::string> hosts;
  std::string directory = "quorate-cluster";
  std::optional<std::string> client;
  std::optional<std::string> renewed_host;
  std::vector<std::string> added;
  std::vector<std::string> removed;
  std::string rotated;
  int step = 0;
  bool upgrades = false;
};

Result<std::string> carry_out(const InitArguments& given) {
  Change change;
  if (given.client) {
    change = [&given](Cluster& cluster) { return add_client(cluster, *given.client); };
  } else if (given.renewed_host) {
    change = [&given](Cluster& cluster) { return renew_host(cluster, *given.renewed_host); };
  } else if (!given.added.empty() || !given.removed.empty()) {
    change = [&given](Cluster& cluster) { return change_hosts(cluster, given.added, given.removed); };
  } else if (!given.rotated.empty()) {
    change = [&given](Cluster& cluster) { return rotate(cluster, given.rotated, given.step); };
  } else if (given.upgrades) {
    change = upgrade_files;
  } else {
    return create_directory(given.directory,
                            [&given](Cluster& cluster) { return create_cluster(cluster, given.hosts); });
  }
  return change_directory(given.directory, change);
}

int run_init(const InitArguments& arguments) {
  const Result<std::string> done = carry_out(arguments);
  if (!done) {
    report("init", done.error().message);
    return done.error().code == ErrorCode::invalid ? 2 : 1;
  }
  print_line(*done, Lines::keep);
  return flush_stdout() ? 0 : 1;
}

}  // namespace
}  // namespace quorate::cli::init

namespace quorate::cli {

void add_init(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand("init", "Write the configuration, secrets and certificates of a cluster");
  auto arguments = std::make_shared<init::InitArguments>();
  // CLI11 would take an empty name for a missing flag.
  const auto add_name = [command](const char* flag, std::optional<std::string>& into, const char* help) {
    return command->add_option_function<std::string>(flag, [&into](const std::string& name) { into = name; }, help);
  };
  CLI::Option* hosts = command->add_option("hosts", arguments->hosts, "Names or IP addresses of the servers' hosts");
  command->add_option("--dir", arguments->directory, "Directory of the cluster's files")
      ->type_name("DIR")
      ->capture_default_str();
  CLI::Option* client = add_name("--client", arguments->client, "Issue a certificate for the client with this name")
                            ->type_name("NAME")
                            ->excludes(hosts);
  CLI::Option* renewal = add_name("--renew", arguments->renewed_host, "Renew this host's certificate")
                             ->type_name("HOST")
                             ->excludes(hosts, client);
  CLI::Option* addition = command->add_option("--add", arguments->added, "Add these hosts")
                              ->type_name("HOST")
                              ->excludes(hosts, client, renewal);
  CLI::Option* removal =
      command->add_option("--remove", arguments->removed, "Remove these hosts; with --add, replace them")
          ->type_name("HOST")
          ->excludes(hosts, client, renewal);
  CLI::Option* rotation = command
                              ->add_option("--rotate", arguments->rotated,
                                           "Replace the authority, the cluster secret or the super user's password")
                              ->check(CLI::IsMember({"authority", "secret", "password"}))
                              ->excludes(hosts, client, renewal, addition, removal);
  rotation->needs(
      command->add_option("--step", arguments->step, "1: accept the new one too; 2: use it; 3: refuse the old one")
          ->check(CLI::Range(1, 3))
          ->needs(rotation));
  command->add_flag("--upgrade", arguments->upgrades, "Update a directory that an earlier release wrote")
      ->excludes(hosts, client, renewal, addition, removal, rotation);
  command->callback([arguments, &exit_code] { exit_code = init::run_init(*arguments); });
}

}  // namespace quorate::cli
