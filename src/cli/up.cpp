// quorate up: runs a whole cluster on this machine. Its subcommands control that cluster from another terminal.

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/text.hpp"
#include "cli/commands.hpp"
#include "cli/up/access.hpp"
#include "cli/up/control.hpp"
#include "cli/up/files.hpp"
#include "cli/up/layout.hpp"
#include "cli/up/order.hpp"
#include "cli/up/supervisor.hpp"
#include "net/listener.hpp"
#include "replica/front/auth/digest.hpp"
#include "server/config/config.hpp"
#include "server/process/exit_codes.hpp"
#include "server/process/signals.hpp"
#include "server/process/version.hpp"
#include "web/assets.hpp"

namespace quorate::cli {

namespace {

using server::ExitCode;

struct UpArguments {
  std::string directory = "data";
  std::optional<int> servers;
  std::uint16_t client_port = 2181;
  std::optional<std::uint16_t> peer_port;
  std::optional<std::uint16_t> admin_port;
  std::vector<std::string> settings;
  int server = 0;  // The server id given to a subcommand such as `up kill`.
};

int complain(const Error& error, ExitCode code) {
  std::fputs(fmt::format("quorate up: {}\n", error.message).c_str(), stderr);
  return static_cast<int>(code);
}

// Checks the ports before any server starts, so that a conflict is reported once and not in each server's log.
Result<void> find_ports_free(const up::Layout& layout) {
  const auto judge = [](std::uint16_t port, const char* option) -> Result<void> {
    const auto address = net::resolve("127.0.0.1", port);
    if (!address || net::Listener::open(address->front(), 1)) {
      return {};
    }
    return failure(
        ErrorCode::busy,
        fmt::format("port {} is in use: stop the process that listens on it, or choose another {}", port, option));
  };
  for (const up::Place& place : layout.servers) {
    Result<void> free = judge(place.client_port, "--client-port");
    if (free && layout.servers.size() > 1) {
      free = judge(place.peer_port, "--peer-port");
    }
    if (!free) {
      return free;
    }
  }
  return {};
}

// The path of this binary, relative to the working directory if it is below it. The path by which it was started is
// preferred, because ./run starts a part of the binary under the name of the whole.
std::string own_path() {
  std::error_code failed;
  const std::filesystem::path started_as = program_invocation_name;
  const std::filesystem::path path = started_as.has_parent_path()
                                         ? std::filesystem::absolute(started_as, failed).lexically_normal()
                                         : std::filesystem::read_symlink("/proc/self/exe", failed);
  const std::filesystem::path here = std::filesystem::current_path(failed);
  const std::string relative = path.lexically_relative(here).string();
  return failed ? "quorate" : relative.empty() || relative.starts_with("..") ? path.string() : relative;
}

// The configuration that this server will read from its generated zoo.cfg, including the --set values.
server::Config config_of(const up::Layout& layout, const up::Place& place) {
  return server::read_config(
             {.file_name = "zoo.cfg", .file_text = up::config_text(layout, place), .flags = {}, .read_file = {}})
      .config;
}

std::optional<net::Address> admin_address(const server::HttpPortConfig& port) {
  return net::parse_address(port.host.empty() ? "127.0.0.1" : port.host, port.port);
}

std::string admin_url(const server::HttpPortConfig& port) {
  const std::optional<net::Address> address = admin_address(port);
  return fmt::format("{}://{}", port.security == server::HttpPortConfig::Security::tls ? "https" : "http",
                     address ? net::describe(*address) : fmt::format("{}:{}", port.host, port.port));
}

// A line with each server's URL; empty if the admin server is off.
std::string describe_admin_ports(const up::Layout& layout) {
  std::string urls;
  for (const up::Place& place : layout.servers) {
    const server::AdminConfig admin = config_of(layout, place).admin;
    if (admin.ports.empty() || !admin.ports.front().has_commands) {
      return "";
    }
    const server::HttpPortConfig& port = admin.ports.front();
    const std::optional<net::Address> address = admin_address(port);
    urls += fmt::format("{}{} ", admin_url(port),
                        !address || net::Listener::open(*address, 1) ? "" : " (in use: choose another --admin-port)");
  }
  return fmt::format("  admin:   {}   (/metrics, /readyz, /commands)\n", urls);
}

// Returns the line with the console's URL, or an empty string if there is no console.
std::string describe_console(const up::Layout& layout, const std::string& directory) {
  const server::AdminConfig admin = config_of(layout, layout.servers.front()).admin;
  if (admin.ports.empty() || !admin.ports.front().has_commands || !admin.has_console || web::assets().empty()) {
    return "";
  }
  return fmt::format("  console: {}/    (to make changes, log in as super with the password in {})\n",
                     admin_url(admin.ports.front()), (std::filesystem::path(directory) / "operator").string());
}

void say_how_to_use(const up::Layout& layout, const std::string& directory) {
  const std::size_t count = layout.servers.size();
  const std::string servers = up::connection_string(layout);
  const bool is_standard = directory == std::filesystem::absolute(UpArguments{}.directory);
  const std::string data_option = is_standard ? "" : " --data-dir " + directory;
  const std::string members =
      count == 1 ? std::string()
                 : fmt::format("  members: {} members{} list    (members --help shows how to change them)\n",
                               own_path(), data_option);
  std::fputs(
      fmt::format(
          "Quorate {}: {} on this machine, data in {}\n"
          "  connect: {}\n"
          "           /usr/share/zookeeper/bin/zkCli.sh -server {}    (package zookeeper, or any other client)\n"
          "  try:     {} up{} kill {}    (from another terminal; up --help lists more)\n"
          "{}"
          "  stop:    Ctrl-C\n",
          server::version(), count == 1 ? "one server" : fmt::format("{} servers", count), directory, servers, servers,
          own_path(), data_option, count, members + describe_admin_ports(layout) + describe_console(layout, directory))
          .c_str(),
      stdout);
  std::fflush(stdout);
}

// Returns the digest algorithm, which --set may have changed. Falls back to SHA1 for an unknown name, and leaves it to
// the servers to report that mistake.
std::string digest_algorithm_of(const up::Layout& layout) {
  const std::string chosen = config_of(layout, layout.servers.front()).digest_algorithm;
  return replica::is_digest_algorithm(chosen) ? chosen : "SHA1";
}

// Writes the servers' files and the operator's access file. The super user's password is generated on the first run in
// a data directory, and reused afterwards.
Result<void> write_files(up::Layout& layout, const std::string& directory) {
  const std::optional<up::Access> former = up::read_access(directory);
  up::Access access{.servers = up::connection_string(layout), .auth = former ? former->auth : up::new_auth()};
  for (const up::Place& place : layout.servers) {
    append_item(access.admin_ports, fmt::format("127.0.0.1:{}", place.admin_port), ",");
  }
  layout.super_digest = replica::digest_id(access.auth, digest_algorithm_of(layout));
  Result<void> written = up::provide_secret(layout, directory);
  written = written ? up::write_files(layout) : written;
  return written ? up::write_access(directory, access) : written;
}

int run(const UpArguments& arguments) {
  const std::string directory = std::filesystem::absolute(arguments.directory).lexically_normal().string();
  Result<up::Layout> layout = up::plan_layout({.directory = directory,
                                               .servers = arguments.servers,
                                               .client_port = arguments.client_port,
                                               .peer_port = arguments.peer_port,
                                               .settings = arguments.settings,
                                               .first = up::find_first_server(directory),
                                               .admin_port = arguments.admin_port},
                                              up::count_servers(directory));
  if (!layout) {
    return complain(layout.error(), ExitCode::invalid_config);
  }
  std::error_code failed;
  std::filesystem::create_directories(directory, failed);
  if (failed) {
    return complain(Error{ErrorCode::io, fmt::format("cannot create {}: {}", directory, failed.message())},
                    ExitCode::data_directory);
  }
  Result<up::ControlPort> control = up::ControlPort::open(directory);
  if (!control) {
    return complain(control.error(), ExitCode::data_directory);
  }
  if (const Result<void> free = find_ports_free(*layout); !free) {
    return complain(free.error(), ExitCode::cannot_listen);
  }
  if (const Result<void> written = write_files(*layout, directory); !written) {
    return complain(written.error(), ExitCode::data_directory);
  }
  server::Signals signals;
  say_how_to_use(*layout, directory);
  return up::Supervisor(*layout, signals, *control).run();
}

int order(const UpArguments& arguments, up::Verb verb) {
  const Result<std::string> answer = up::ask(arguments.directory, up::Order{.verb = verb, .server = arguments.server});
  if (!answer) {
    return complain(answer.error(), ExitCode::unexpected);
  }
  std::fputs((*answer + (answer->ends_with('\n') ? "" : "\n")).c_str(), stdout);
  return 0;
}

void add_options(CLI::App& command, UpArguments& arguments) {
  command.add_option("--servers", arguments.servers, "Number of servers. Default: as in the previous run, or 3")
      ->check(CLI::Range(1, up::servers_max));
  command
      .add_option("--client-port", arguments.client_port, "Client port of server 1; the others use the following ports")
      ->check(CLI::Range(1, 65535))
      ->capture_default_str();
  command
      .add_option("--peer-port", arguments.peer_port,
                  "Peer port of server 1; the others use the following ports. Default: client port + 707")
      ->check(CLI::Range(1, 65535));
  command
      .add_option("--admin-port", arguments.admin_port,
                  "HTTP admin port of server 1; the others use the following ports. Default: client port + 5899 (8080)")
      ->check(CLI::Range(1, 65535));
  command.add_option("--data-dir", arguments.directory, "Directory for the data of all servers")->capture_default_str();
  command.add_option("--set", arguments.settings, "Set any setting on every server: NAME=VALUE")
      ->take_all()
      ->allow_extra_args(false)
      ->check([](const std::string& text) {
        return text.find('=') == std::string::npos ? fmt::format("'{}' is not NAME=VALUE", text) : std::string();
      });
}

}  // namespace

void add_up(CLI::App& app, int& exit_code) {
  CLI::App* command =
      app.add_subcommand("up", "Run a cluster on this machine, or control a running one with a subcommand");
  auto arguments = std::make_shared<UpArguments>();
  add_options(*command, *arguments);
  command->require_subcommand(0, 1);
  auto chosen = std::make_shared<std::optional<up::Verb>>();
  for (const up::VerbInfo& info : up::verbs) {
    CLI::App* verb = command->add_subcommand(std::string(info.name), std::string(info.meaning))->fallthrough();
    if (info.verb != up::Verb::status) {
      verb->add_option("server", arguments->server, "Server id")->required()->check(CLI::Range(1, up::servers_max));
    }
    verb->callback([chosen, wanted = info.verb] { *chosen = wanted; });
  }
  command->final_callback(
      [arguments, chosen, &exit_code] { exit_code = *chosen ? order(*arguments, **chosen) : run(*arguments); });
}

}  // namespace quorate::cli
