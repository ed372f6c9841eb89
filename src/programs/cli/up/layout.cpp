#include "programs/cli/up/layout.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <string_view>

#include "replicated_log/raft/common/quorum.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"

namespace quorate::cli::up {

namespace {

constexpr int servers_standard = 3;  // The smallest cluster that tolerates a failure.
constexpr int peer_distance = 2888 - 2181;
constexpr int election_distance = 1000;
constexpr int admin_distance = 8080 - 2181;

std::unexpected<Error> wrong(std::string text) {
  return failure(ErrorCode::invalid, std::move(text));
}

// Returns server 1's admin port. The default is moved if it would collide with other ports, so only an explicit port
// can fail.
Result<int> plan_admin_port(const Wishes& wishes, int peer_port, int count) {
  const auto fits = [&](int port) {
    return port + count - 1 <= UINT16_MAX && std::abs(port - wishes.client_port) >= count &&
           std::abs(port - peer_port) >= count;
  };
  if (wishes.admin_port) {
    return fits(*wishes.admin_port)
               ? Result<int>(*wishes.admin_port)
               : wrong(fmt::format("--admin-port: {} ports from {} overlap the client or peer ports, or exceed 65535",
                                   count, *wishes.admin_port));
  }
  int port = wishes.client_port + admin_distance;
  port -= port > UINT16_MAX - 4 * servers_max ? 2 * admin_distance : 0;
  while (!fits(port)) {
    ++port;
  }
  return port;
}

}  // namespace

std::string directory_of(const std::string& base, int number) {
  return fmt::format("{}/server{}", base, number);
}

Result<Layout> plan_layout(const Wishes& wishes, int found) {
  const int count = wishes.servers.value_or(found > 0 ? found : servers_standard);
  if (count < 1 || count > servers_max) {
    return wrong(fmt::format("--servers: {} is not a number from 1 to {}", count, servers_max));
  }
  const bool is_in_base = wishes.first == FirstServer::in_base || (wishes.first == FirstServer::nowhere && count == 1);
  const std::string first = is_in_base ? wishes.directory : directory_of(wishes.directory, 1);
  if (count < found) {
    return wrong(
        fmt::format("{0} holds a cluster of {1} servers, which may not work with {2}: omit --servers, or use another "
                    "--data-dir. To shrink it, run quorate members remove, stop the cluster, and delete {0}/serverN "
                    "and its line in {3}/zoo.cfg",
                    wishes.directory, found, count, first));
  }
  const int peer_port = wishes.peer_port ? *wishes.peer_port : wishes.client_port + peer_distance;
  const int port_last = std::max<int>(wishes.client_port, peer_port + election_distance) + count - 1;
  if (port_last > UINT16_MAX) {
    return wrong(fmt::format(
        "ports up to {} are needed for {} servers, but the highest port is 65535: lower --client-port and --peer-port",
        port_last, count));
  }
  if (std::abs(peer_port - wishes.client_port) < count) {
    return wrong("the port ranges of --client-port and --peer-port overlap: each server needs one port from each");
  }
  const Result<int> admin_port = plan_admin_port(wishes, peer_port, count);
  if (!admin_port) {
    return std::unexpected(admin_port.error());
  }
  Layout layout{.servers = {}, .settings = wishes.settings, .super_digest = {}};
  for (int number = 1; number <= count; ++number) {
    const int offset = number - 1;
    layout.servers.push_back({.number = number,
                              .directory = number == 1 ? first : directory_of(wishes.directory, number),
                              .client_port = static_cast<std::uint16_t>(wishes.client_port + offset),
                              .peer_port = static_cast<std::uint16_t>(peer_port + offset),
                              .election_port = static_cast<std::uint16_t>(peer_port + election_distance + offset),
                              .admin_port = static_cast<std::uint16_t>(*admin_port + offset)});
  }
  return layout;
}

std::string connection_string(const Layout& layout) {
  return list_of(
      layout.servers, [](const Place& place) { return fmt::format("127.0.0.1:{}", place.client_port); }, ",");
}

std::string config_text(const Layout& layout, const Place& place) {
  std::string text = fmt::format(
      "{}\n"
      "dataDir={}\n"
      "clientPortAddress=127.0.0.1\n"
      "clientPort={}\n"
      "admin.serverPort={}\n"
      "tickTime=2000\n"
      "initLimit=10\n"
      "syncLimit=5\n"
      "4lw.commands.whitelist=*\n",
      config_mark, place.directory, place.client_port, place.admin_port);
  if (layout.servers.size() > 1) {
    for (const Place& each : layout.servers) {
      const bool has_vote = static_cast<std::size_t>(each.number) <= raft::voters_max;
      text += fmt::format("server.{}=127.0.0.1:{}:{}{};127.0.0.1:{}\n", each.number, each.peer_port, each.election_port,
                          has_vote ? "" : ":observer", each.client_port);
    }
    // With reconfigMovesServers=false, the ports from the command line override those that the cluster stored in an
    // earlier run.
    text += "reconfigEnabled=true\nreconfigMovesServers=false\n";
    text += layout.secret_file.empty() ? "" : fmt::format("clusterSecretFile={}\n", layout.secret_file);
  }
  if (!layout.super_digest.empty()) {
    text += fmt::format("DigestAuthenticationProvider.superDigest={}\n", layout.super_digest);
  }
  for (std::string_view setting : layout.settings) {
    constexpr std::string_view java_prefix = "zookeeper.";  // This prefix is valid in --set, but not in zoo.cfg.
    setting.remove_prefix(setting.starts_with(java_prefix) ? java_prefix.size() : 0);
    text += fmt::format("{}\n", setting);
  }
  return text;
}

}  // namespace quorate::cli::up
