#include "programs/cli/status/survey.hpp"

#include <algorithm>
#include <future>
#include <optional>
#include <utility>
#include <vector>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/status/leader.hpp"
#include "programs/cli/status/member_status.hpp"
#include "support/base/text.hpp"
#include "support/net/address.hpp"

namespace quorate::cli::status {

namespace {

constexpr std::uint16_t default_client_port = 2181;

using Tls = std::shared_ptr<const client::TlsConnector>;  // Null for plaintext.

std::vector<net::Address> resolved(std::string_view address) {
  const auto parsed = net::parse_host_port(address, default_client_port);
  if (address.empty() || !parsed) {
    return {};
  }
  return net::resolve(parsed->host, parsed->port).value_or(std::vector<net::Address>{});
}

std::vector<client::Destination> destinations_of(const std::string& address, const Tls& tls) {
  return client::resolve_servers(address, tls).value_or(std::vector<client::Destination>{});
}

ServerReport ask_server(const std::string& address, const Tls& tls) {
  std::string tls_failure;
  for (const client::Destination& candidate : destinations_of(address, tls)) {
    if (const std::string srvr = ask_word(candidate, "srvr", &tls_failure); !srvr.empty()) {
      const ServerReport brief = parse_report(srvr, "");
      ServerReport report = brief.is_quorate ? parse_report(srvr, ask_word(candidate, "mntr")) : brief;
      // Only Quorate supports `clid`. Try it on a server without a leader too, whose answer to `srvr` does not show
      // whether it is Quorate.
      if (brief.is_quorate || brief.mode.empty()) {
        report.cluster_id = parse_cluster_id(ask_word(candidate, "clid"));
      }
      return report;
    }
  }
  return {.health = address.empty() ? Health::unknown : Health::down, .tls_failure = tls_failure};
}

// Asks all servers in parallel, so that the answers are from the same moment and timeouts do not add up.
void ask_servers(std::vector<MemberStatus>& members, const Tls& tls) {
  std::vector<std::future<ServerReport>> reports;
  reports.reserve(members.size());
  for (const MemberStatus& member : members) {
    reports.push_back(std::async(std::launch::async, ask_server, member.address, tls));
  }
  for (std::size_t at = 0; at < members.size(); ++at) {
    members[at].report = reports[at].get();
  }
}

// Gets the status of each server in a connection string. A host name yields one entry for each of its addresses that
// answers. With TLS, names are not expanded, because certificates are checked against the name.
std::vector<MemberStatus> ask_named_servers(std::string_view servers, const Tls& tls) {
  std::vector<MemberStatus> candidates;
  std::vector<std::size_t> ends;  // For each name, the index after its last candidate.
  for (const std::string_view name : split_nonempty(servers.substr(0, servers.find('/')), ',')) {
    const std::vector<net::Address> addresses = tls ? std::vector<net::Address>() : resolved(name);
    for (const net::Address& address : addresses) {
      candidates.push_back({.address = net::describe(address)});
    }
    if (addresses.empty()) {
      candidates.push_back({.address = std::string(name)});
    }
    ends.push_back(candidates.size());
  }
  ask_servers(candidates, tls);
  std::vector<MemberStatus> named;
  std::size_t start = 0;
  for (const std::size_t end : ends) {
    const std::size_t before = named.size();
    for (std::size_t at = start; at < end; ++at) {
      if (candidates[at].report.health != Health::down) {
        named.push_back(candidates[at]);
      }
    }
    if (named.size() == before) {
      named.push_back(candidates[start]);
    }
    start = end;
  }
  return named;
}

// Returns the id of the server at `address`. If the server does not report its id, this opens a session there, because
// the high byte of a session id is the server's id.
// The session uses `login`, because a server that requires authentication rejects an anonymous client's close request.
std::optional<std::uint64_t> identify(const std::string& address, const ClusterStatus& cluster, const Tls& tls,
                                      zk::Options login) {
  for (const client::Destination& candidate : destinations_of(address, tls)) {
    if (const auto id = ask_number(candidate)) {
      return id;
    }
  }
  if (std::ranges::any_of(cluster.members, [](const MemberStatus& member) { return member.line->id > 254; })) {
    return std::nullopt;
  }
  login.servers = address;
  login.connect_timeout = zk::Duration(2000);
  const auto client = zk::Client::connect(login);
  return client ? std::optional(static_cast<std::uint64_t>(client->session_id()) >> 56U) : std::nullopt;
}

// Matches `address` to a member by host alone. This is for members whose port cannot be compared: either the server
// line has no client port, or TLS is in use and the line lists the plaintext port. Returns null for any other member,
// or if the host does not have exactly one member.
MemberStatus* find_member_on_host(ClusterStatus& cluster, const std::string& address, const Tls& tls) {
  const auto parsed = net::parse_host_port(address, default_client_port);
  if (!parsed) {
    return nullptr;
  }
  const std::vector<net::Address> wanted = resolved(address);
  const auto is_there = [&](const MemberStatus& member) {
    const std::string& host = formats::host_for_clients(*member.line);
    return host == parsed->host ||
           (!wanted.empty() && std::ranges::count(resolved(host_and_port(host, parsed->port)), wanted.front()) > 0);
  };
  if (std::ranges::count_if(cluster.members, is_there) != 1) {
    return nullptr;
  }
  MemberStatus& member = *std::ranges::find_if(cluster.members, is_there);
  return member.address.empty() || (tls && member.line->has_client) ? &member : nullptr;
}

MemberStatus* find_member_at(ClusterStatus& cluster, const MemberStatus& server, const Tls& tls,
                             const zk::Options& login) {
  const std::vector<net::Address> wanted = resolved(server.address);
  for (MemberStatus& member : cluster.members) {
    if (!wanted.empty() && std::ranges::count(resolved(member.address), wanted.front()) > 0) {
      return &member;
    }
  }
  if (server.report.health != Health::healthy || cluster.members.empty()) {
    return find_member_on_host(cluster, server.address, tls);
  }
  const std::optional<std::uint64_t> id = identify(server.address, cluster, tls, login);
  const auto member =
      std::ranges::find_if(cluster.members, [&](const MemberStatus& each) { return each.line->id == id; });
  return member == cluster.members.end() ? nullptr : &*member;
}

// Returns the address at which to ask a member directly, or an empty string if several members share its host. The port
// is taken from the member's server line. Those lines list only plaintext ports, so with TLS the port is taken from
// `named`, a server that the user gave.
std::string own_address(const ClusterStatus& cluster, const MemberStatus& member, const MemberStatus& named,
                        const Tls& tls) {
  const auto host_of = [](const MemberStatus& each) {
    return each.line ? formats::host_for_clients(*each.line) : std::string();
  };
  const std::string host = host_of(member);
  const auto parsed = net::parse_host_port(named.address, default_client_port);
  if (!member.line || !parsed || formats::is_wildcard(host) || std::ranges::count(cluster.members, host, host_of) > 1 ||
      (!tls && !member.line->has_client)) {
    return {};
  }
  return host_and_port(host, tls ? parsed->port : member.line->client_port);
}

// The address that the user gave may be a load balancer, which reaches a different member each time. This therefore
// asks each member at its own address, unless it was already asked there. A member that does not answer keeps its
// earlier report.
void ask_directly(ClusterStatus& cluster, const MemberStatus& named, const Tls& tls) {
  std::vector<MemberStatus> direct;
  std::vector<MemberStatus*> owners;
  for (MemberStatus& member : cluster.members) {
    std::string address = own_address(cluster, member, named, tls);
    const bool is_loopback = std::ranges::any_of(resolved(member.address), &net::Address::is_loopback);
    if (!address.empty() && address != member.address && !is_loopback &&
        resolved(address) != resolved(member.address)) {
      direct.push_back({.line = member.line, .address = std::move(address)});
      owners.push_back(&member);
    }
  }
  ask_servers(direct, tls);
  for (std::size_t at = 0; at < direct.size(); ++at) {
    if (direct[at].report.health != Health::down && direct[at].report.cluster_id == named.report.cluster_id) {
      *owners[at] = std::move(direct[at]);
    }
  }
}

// Returns the status of the members in `config`. `named` are the servers that the user gave. Their addresses are
// preferred for asking the members, and any that match no member are appended to the result.
ClusterStatus survey_cluster(std::string_view config, const std::vector<MemberStatus>& named, const Tls& tls,
                             const zk::Options& login) {
  ClusterStatus cluster = parse_membership(config);
  const bool is_split = !describe_split(named).empty();
  std::vector<MemberStatus> unmatched;
  for (const MemberStatus& server : named) {
    // If the servers belong to different clusters (`is_split`), they may share an id. A match then counts only if the
    // address is equal too, so that no server is missing from the output.
    MemberStatus* const member = find_member_at(cluster, server, tls, login);
    // The user may have given two addresses for one member. Do not let a failing address replace the other one, or a
    // running member would be shown as down.
    const bool is_taken = member != nullptr && server.report.health != Health::healthy &&
                          std::ranges::count(named, member->address, &MemberStatus::address) > 0 &&
                          resolved(member->address) != resolved(server.address);
    if (member != nullptr && !is_taken && (!is_split || resolved(member->address) == resolved(server.address))) {
      member->address = server.address;
    } else if (std::ranges::count(unmatched, server.address, &MemberStatus::address) == 0) {
      unmatched.push_back(server);
    }
  }
  cluster.members.insert(cluster.members.end(), unmatched.begin(), unmatched.end());
  ask_servers(cluster.members, tls);
  // An address from the membership is a plaintext port, so a TLS failure there does not mean that the server is down.
  // Report its health as unknown.
  for (MemberStatus& member : cluster.members) {
    if (!member.report.tls_failure.empty() && std::ranges::count(named, member.address, &MemberStatus::address) == 0) {
      member = {.line = member.line};
    }
  }
  const auto serving =
      std::ranges::find(named, Health::healthy, [](const MemberStatus& each) { return each.report.health; });
  if (serving != named.end() && !is_split) {
    ask_directly(cluster, *serving, tls);
  }
  // Ask lagging members again. They may only have been missing the transaction that created our own session.
  for (MemberStatus& member : cluster.members) {
    if (lag_of(cluster, member) > 0) {
      member.report = ask_server(member.address, tls);
    }
  }
  return cluster;
}

// Reads /zookeeper/config. Success also proves that there is a quorum, because opening a session and syncing both need
// the leader and a majority.
zk::Result<std::string> read_config(zk::Client& client) {
  if (const zk::Result<void> synced = client.sync(); !synced) {
    return std::unexpected(synced.error());
  }
  const zk::Result<zk::Data> config = client.get_config();
  return config ? config->bytes : std::string();
}

ClusterStatus cluster_status(zk::Options options, const Tls& tls) {
  const std::vector<MemberStatus> named = ask_named_servers(options.servers, tls);
  const std::string host_names = options.servers.substr(0, options.servers.find('/'));
  options.servers.clear();
  for (const MemberStatus& server : named) {
    if (server.report.health == Health::healthy && !server.report.is_degraded()) {
      append_item(options.servers, server.address, ",");
    }
  }
  if (options.servers.empty() &&
      std::ranges::any_of(named, [](const MemberStatus& server) { return server.report.health == Health::healthy; })) {
    return {.members = named,
            .trouble = "none of the servers that were named accepts new sessions",
            .is_quorum_unknown = true};
  }
  if (std::ranges::all_of(named, [](const MemberStatus& server) { return server.report.health == Health::down; })) {
    return {.members = named,
            .trouble = tls ? "none of the servers that were named answers"
                           : "none of the servers that were named answers; if they accept only TLS, name their secure "
                             "port and add --tls",
            .is_unreachable = true};
  }
  if (options.servers.empty()) {
    return {.members = named, .trouble = "none of the servers that were named is serving requests"};
  }
  if (options.sasl.mechanism == zk::SaslOptions::Mechanism::gssapi) {
    options.servers = host_names;  // Kerberos principals contain host names, not addresses.
  }
  zk::Result<zk::Client> client = zk::Client::connect(options);
  const zk::Result<std::string> config = client ? read_config(*client) : std::unexpected(client.error());
  if (!config) {
    const zk::Code code = config.error().code;
    return {.members = named,
            .trouble = zk::to_string(config.error()),
            .is_quorum_unknown =
                code == zk::Code::auth_required || code == zk::Code::auth_failed || code == zk::Code::no_auth};
  }
  ClusterStatus cluster = survey_cluster(*config, named, tls, options);
  const std::string ours = client->statistics().server;
  for (MemberStatus& member : cluster.members) {
    const auto is_ours = [&ours](const net::Address& address) { return net::describe(address) == ours; };
    if (member.report.clients > 0 &&
        (member.address == ours || std::ranges::any_of(resolved(member.address), is_ours))) {
      --*member.report.clients;
    }
  }
  return cluster;
}

}  // namespace

int run_status(const ConnectionOptions& connection, bool json) {
  const zk::Result<ClusterTarget> target = ClusterTarget::find(connection);
  if (!target) {
    return report_failure("status", target.error());
  }
  const zk::Options* const options = &target->client_options();
  const std::string_view servers = options->servers;
  for (const std::string_view name : split_nonempty(servers.substr(0, servers.find('/')), ',')) {
    if (const auto parsed = net::parse_host_port(name, default_client_port); !parsed) {
      return report_failure("status", {.code = zk::Code::bad_arguments, .message = parsed.error().message});
    }
  }
  const auto tls = client::TlsConnector::open(options->tls);
  if (!tls) {
    return report_failure("status", {.code = zk::Code::bad_arguments, .message = tls.error().message});
  }
  const ClusterStatus cluster = cluster_status(*options, *tls);
  (void)write_stdout(json ? status_json(cluster) : for_stdout(status_table(cluster), Lines::keep));
  if (const zk::Result<void> flushed = flush_stdout(); !flushed) {
    return report_failure("status", flushed.error());
  }
  for (const MemberStatus& member : cluster.members) {
    if (!member.report.tls_failure.empty()) {
      report("status", member.address + ": TLS failed: " + member.report.tls_failure);
    }
  }
  if (!cluster.trouble.empty()) {
    const bool is_unknown = cluster.is_quorum_unknown || cluster.is_unreachable;
    report("status", (is_unknown ? "cannot check the quorum: " : "no quorum: ") + cluster.trouble);
  }
  const std::string split = describe_split(cluster.members);
  if (!split.empty()) {
    report("status", "the servers belong to different clusters: " + split +
                         ". Correct the addresses, or run quorate doctor to choose one cluster");
  }
  const std::string dropped = find_dropped_voters(cluster.members);
  if (!dropped.empty()) {
    report("status", "the cluster has no quorum without " + dropped +
                         ", which the configuration files of other voters have dropped. Stop no server yet. If this "
                         "lasts, run quorate doctor");
  }
  return cluster.trouble.empty() && split.empty() && dropped.empty() ? 0 : 1;
}

void list_members(const ClusterTarget& target, const Tls& tls, const std::string& config, bool json) {
  zk::Options login = target.client_options();
  if (target.has_up_login()) {
    login.credentials.clear();  // Reading needs no login, so do not send the super user's password.
  }
  const ClusterStatus cluster = survey_cluster(config, ask_named_servers(target.hosts(), tls), tls, login);
  (void)write_stdout(json ? members_json(cluster) : for_stdout(members_table(cluster, true), Lines::keep));
}

}  // namespace quorate::cli::status
