#include "programs/cli/connect/member_addresses.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "programs/cli/connect/four_letter_word.hpp"
#include "replicated_log/formats/server_line.hpp"
#include "support/base/text.hpp"
#include "zookeeper/client/io/tls_connector.hpp"

namespace quorate::cli {
namespace {

// What the servers that the user has named show of their cluster.
struct NamedServers {
  std::shared_ptr<const client::TlsConnector> tls{};  // Null for plaintext.
  std::string cluster_id{};
  std::vector<std::uint16_t> ports{};
};

std::string cluster_id_in(std::string_view clid) {
  return std::string(trimmed(value_after(clid, "Cluster id: ")));
}

std::optional<client::Destination> find_member(const formats::ServerLine& member, const NamedServers& named) {
  std::vector<std::uint16_t> ports = named.ports;
  if (member.has_client && !std::ranges::contains(ports, member.client_port)) {
    ports.insert(named.tls ? ports.end() : ports.begin(), member.client_port);
  }
  for (const std::uint16_t port : ports) {
    const std::string name = host_and_port(formats::host_for_clients(member), port);
    for (const client::Destination& server :
         client::resolve_servers(name, named.tls).value_or(std::vector<client::Destination>())) {
      const std::string clid = ask_word(server, "clid");
      if (cluster_id_in(clid) == named.cluster_id &&
          parse_number<std::uint64_t>(trimmed(value_after(clid, "serverId="))) == member.id) {
        return server;
      }
    }
  }
  return std::nullopt;
}

}  // namespace

std::vector<client::Destination> find_members(const zk::Options& options, std::string_view config) {
  const auto tls = client::TlsConnector::open(options.tls);
  if (!tls) {
    return {};
  }
  NamedServers named{.tls = *tls};
  const std::string hosts = options.servers.substr(0, options.servers.find('/'));
  for (const client::Destination& server :
       client::resolve_servers(hosts, named.tls).value_or(std::vector<client::Destination>())) {
    if (named.cluster_id.empty()) {
      named.cluster_id = cluster_id_in(ask_word(server, "clid"));
    }
    if (!std::ranges::contains(named.ports, server.address.port())) {
      named.ports.push_back(server.address.port());
    }
  }
  // The members are asked at once, so that the timeouts of those that are down do not add up.
  std::vector<std::future<std::optional<client::Destination>>> searches;
  for (const std::string_view line : split(config, '\n')) {
    if (const auto member = formats::parse_server_line(line); member && !named.cluster_id.empty()) {
      searches.push_back(std::async(std::launch::async, find_member, *member, std::cref(named)));
    }
  }
  std::vector<client::Destination> found;
  for (auto& search : searches) {
    if (std::optional<client::Destination> server = search.get()) {
      found.push_back(std::move(*server));
    }
  }
  return found;
}

}  // namespace quorate::cli
