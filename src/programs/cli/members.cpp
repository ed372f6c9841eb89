// quorate members: shows and changes the membership of a cluster (protocol 12).

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <fmt/format.h>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <quorate/client.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "programs/cli/commands.hpp"
#include "programs/cli/connect/flags.hpp"
#include "programs/cli/connect/member_addresses.hpp"
#include "programs/cli/connect/outage.hpp"
#include "programs/cli/connect/reconfig.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/connect/upgrade_refusal.hpp"
#include "programs/cli/consistency.hpp"
#include "programs/cli/status/leader.hpp"
#include "programs/cli/status/member_status.hpp"
#include "programs/cli/status/survey.hpp"
#include "programs/cli/up/control.hpp"
#include "programs/cli/up/order.hpp"
#include "programs/server/process/exit_codes.hpp"
#include "replicated_log/formats/quorum_groups.hpp"
#include "replicated_log/formats/server_line.hpp"
#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/raft/common/quorum.hpp"
#include "support/base/text.hpp"
#include "support/net/address.hpp"
#include "support/net/clock.hpp"
#include "support/net/poller.hpp"
#include "zookeeper/client/load/channel.hpp"
#include "zookeeper/replica/front/front.hpp"
#include "zookeeper/replica/state/reconfiguration.hpp"
#include "zookeeper/wire/zookeeper/errors.hpp"

namespace quorate::cli {

namespace {

constexpr zk::Duration answer_timeout{5000};
constexpr std::int32_t members_connect_ms = 60'000;
// The minimum session timeout for a reconfig. It is long, because the server does not answer the session's pings until
// the reconfig completes.
constexpr zk::Duration long_session{30'000};
constexpr std::int64_t transfer_ms = 5000;
constexpr std::int64_t look_ms = 20;
constexpr std::int32_t bad_arguments = -8;
constexpr std::int32_t no_auth = -102;
constexpr std::int32_t no_quorum = -13;
constexpr std::int32_t bad_version = -103;
constexpr std::int32_t reconfig_disabled = -123;
constexpr std::int32_t unimplemented = -6;

struct MembersArguments {
  ConnectionOptions connection{.connect_timeout_ms = members_connect_ms};
  std::string line;  // The server line given to `members add`.
  std::uint64_t id = 0;
  bool json = false;
};

// The cluster, and how to send four-letter words to its servers.
struct Target {
  ClusterTarget cluster;
  std::shared_ptr<const client::TlsConnector> tls;  // Null for plaintext.

  [[nodiscard]] std::vector<client::Destination> destinations(const std::string& list) const {
    return client::resolve_servers(list, tls).value_or(std::vector<client::Destination>{});
  }
};

int complain(const std::string& message) {
  report("members", message);
  return static_cast<int>(server::ExitCode::unexpected);
}

std::string explain(std::int32_t error) {
  std::string text = wire::describe_error(error);
  if (error == no_auth) {
    text +=
        ": changing members needs write access to /zookeeper/config; log in as the super user, with --auth, "
        "SASL or a certificate";
  } else if (error == std::to_underlying(zk::Code::auth_required)) {
    text += ": log in by a scheme that the server enforces, such as SASL with --sasl-user, --jaas or --kerberos";
  } else if (error == reconfig_disabled) {
    text += ": set reconfigEnabled=true on every server and restart them";
  } else if (error == bad_arguments) {
    text += fmt::format(
        ": a cluster needs 2 to {} participants (1 is allowed with standaloneEnabled=false), each with a unique id and "
        "unique ports",
        raft::voters_max);
  } else if (error == no_quorum) {
    text += ": a majority of the new members must be running, and a joining server must catch up; see the leader's log";
  } else if (error == unimplemented) {
    text +=
        ": this server is standalone; add the server lines of all members, restart it, and start the others with empty "
        "data directories";
  } else if (error == bad_version) {
    text += ": the membership changed concurrently; try again";
  }
  return text;
}

std::optional<formats::ServerLine> find_member(const std::string& members, std::uint64_t id) {
  for (const std::string_view line : split(members, '\n')) {
    if (const auto member = formats::parse_server_line(line); member && member->id == id) {
      return *member;
    }
  }
  return std::nullopt;
}

int show_members(const std::string& members) {
  (void)write_stdout(for_stdout(status::members_table(status::parse_membership(members), false), Lines::keep));
  return 0;
}

Result<Target> find_target(const ConnectionOptions& connection) {
  const zk::Result<ClusterTarget> cluster = ClusterTarget::find(connection, ClusterTarget::Role::administrator);
  if (!cluster) {
    return failure(ErrorCode::invalid, cluster.error().message);
  }
  // Check that `quorate up` is running. If it is not, another cluster may be using the ports that it recorded.
  if (cluster->source() == ClusterTarget::Source::up) {
    if (const auto answer = up::ask(cluster->up_directory(), up::Order{}); !answer) {
      return failure(answer.error().code, answer.error().message + "; use --servers to name other servers");
    }
  }
  const auto tls = client::TlsConnector::open(connection.tls);
  if (!tls) {
    return std::unexpected(tls.error());
  }
  return Target{.cluster = *cluster, .tls = *tls};
}

// Opens a session. Each address is tried only once, so that the command fails quickly if no server is running.
zk::Result<zk::Client> connect(zk::Options options) {
  options.servers = options.servers.substr(0, options.servers.find('/'));
  options.call_timeout = std::min(options.call_timeout, answer_timeout);
  const auto addresses = client::resolve_servers(options.servers);
  if (!addresses) {
    return zk::error(zk::Code::bad_arguments, addresses.error().message);
  }
  // Replace the host names with addresses, except with TLS or Kerberos, which need the name to verify the server.
  if (!options.tls.enabled && options.sasl.mechanism != zk::SaslOptions::Mechanism::gssapi) {
    options.servers.clear();
    for (const client::Destination& server : *addresses) {
      append_item(options.servers, net::describe(server.address), ",");
    }
  }
  const MonoTime end = after_ms(net::monotonic_now(), options.connect_timeout.count());
  zk::Result<zk::Client> session = zk::Client::start(options);
  while (session) {
    const zk::Result<void> connected = session->wait_connected({.timeout = zk::Duration(look_ms)});
    if (connected) {
      break;
    }
    if (connected.error().code == zk::Code::auth_failed && options.sasl.mechanism == zk::SaslOptions::Mechanism::none) {
      return zk::error(zk::Code::auth_failed, "the server rejected the credentials given with --auth");
    }
    if (connected.error().code != zk::Code::deadline_exceeded) {
      return std::unexpected(connected.error());
    }
    const bool is_late = net::monotonic_now() >= end;
    if (const zk::Statistics tried = session->statistics(); is_late || tried.connect_attempts > tried.hosts.size()) {
      const std::string& last = is_late ? connected.error().message : tried.last_failure;
      const std::string outage = describe_outage(options, last);
      return zk::error(zk::Code::connection_loss, outage.empty() ? last : outage);
    }
  }
  return session;
}

std::string explain(const zk::Error& error) {
  const bool is_unanswered = error.code == zk::Code::connection_loss || error.code == zk::Code::deadline_exceeded;
  return is_unanswered ? error.message + "; check the current membership with quorate members list"
                       : explain(std::to_underlying(error.code));
}

// Passes the text of /zookeeper/config to `show`, and returns the exit code of `show`.
int read_members(const Target& target, const std::function<int(const std::string&)>& show) {
  zk::Options options = target.cluster.client_options();
  if (target.cluster.has_up_login()) {
    options.credentials.clear();  // Reading needs no login, so do not send the super user's password.
  }
  zk::Result<zk::Client> session = connect(options);
  if (!session) {
    return complain(session.error().message);
  }
  const zk::Result<zk::Data> members = session->get_config();
  session->close();
  return members ? show(members->bytes) : complain(explain(members.error()));
}

// A cluster with groups takes only complete lists (protocol 12.2), so this applies the change to its present `members`.
// A server that loses its vote also leaves its group.
Result<zk::Reconfig> with_groups(const zk::Reconfig& wanted, const std::string& members) {
  const replica::VersionedServers current = replica::split_version(members);
  const formats::GroupLines lines = formats::GroupLines::in(current.servers);
  node::ServerList servers;
  if (lines.empty() ||
      !node::read_members(wanted.members.empty() ? current.servers : wanted.members, servers, /*skips_groups=*/true)) {
    return wanted;
  }
  const std::vector<NodeId> voters = formats::quorums_of(servers, {}).voters;
  std::erase_if(servers,
                [&wanted](const formats::ServerLine& line) { return std::to_string(line.id) == wanted.leaving; });
  if (const auto joining = formats::parse_server_line(wanted.joining)) {
    node::put_server(servers, *joining);
  }
  Result<QuorumGroups> groups = lines.resolve(voters);
  if (groups) {
    std::erase_if(*groups, [&](const GroupMember& each) {
      const formats::ServerLine* const line = node::find_line(servers, each.server);
      return line != nullptr ? line->observer : std::to_string(raw(each.server)) == wanted.leaving;
    });
    groups = formats::GroupLines::in(formats::group_lines(*groups)).resolve(formats::quorums_of(servers, {}).voters);
  }
  if (!groups) {
    return failure(
        ErrorCode::invalid,
        groups.error().message + ". Give all server, group and weight lines to reconfig -file in quorate shell");
  }
  return zk::Reconfig{.members = node::describe(servers) + formats::group_lines(*groups),
                      .from_version = wanted.members.empty() ? raw(current.version) : wanted.from_version};
}

int change(const Target& target, const zk::Reconfig& asked) {
  zk::Options options = target.cluster.client_options();
  options.session_timeout = std::max(options.session_timeout, long_session);
  zk::Result<zk::Client> session = connect(options);
  if (!session) {
    return complain(session.error().message);
  }
  const zk::Result<zk::Data> present = session->get_config();
  const Result<zk::Reconfig> wanted = with_groups(asked, present ? present->bytes : "");
  if (!wanted) {
    return complain(wanted.error().message);
  }
  const ProgressLine progress("members");
  const zk::Result<zk::Data> members = await_reconfig(*session, *wanted);
  if (members) {
    return show_members(members->bytes);
  }
  // A cluster whose upgrade is not complete refuses with the same error code as a standalone server.
  const bool is_cluster = present && present->bytes.contains("\nserver.");
  const std::string refusal =
      is_cluster && members.error().code == zk::Code::unimplemented ? ask_upgrade_refusal(*session) : "";
  return complain(refusal.empty() ? explain(members.error()) : refusal);
}

// Whether a member other than `joining` has no client port in its server line. Clients that follow /zookeeper/config,
// such as Curator, cannot find such a member.
bool leaves_others_unfound(const std::string& members, std::uint64_t joining) {
  return std::ranges::any_of(split(members, '\n'), [joining](std::string_view line) {
    const auto member = formats::parse_server_line(line);
    return member && member->id != joining && !member->has_client;
  });
}

int add(const Target& target, const std::string& text) {
  const auto line = formats::parse_server_line(text);
  if (!line || !line->has_client) {
    (void)complain(line ? "the server line has no client port; append it, for example ;2181" : line.error().message);
    return static_cast<int>(server::ExitCode::invalid_config);
  }
  if (target.cluster.source() != ClusterTarget::Source::up) {
    return read_members(target, [&](const std::string& members) {
      if (leaves_others_unfound(members, line->id)) {
        (void)complain(
            "clients that follow /zookeeper/config only find members whose lines have a client port: add the other "
            "members again with their client ports");
      }
      return change(target, {.joining = text});
    });
  }
  // quorate up assigns the addresses of its servers, so a change of address would be reverted at once.
  return read_members(target, [&](const std::string& members) {
    std::optional<formats::ServerLine> member = find_member(members, line->id);
    if (member) {
      member->observer = line->observer;
    }
    return !member || *member == *line
               ? change(target, {.joining = text})
               : complain(fmt::format(
                     "quorate up assigns the addresses of its servers, so only the role can change: server.{}={}",
                     member->id, formats::canonical_value(*member)));
  });
}

// Makes an observer a voter. Sends the whole member list, because an incremental reconfig rejects a server line without
// a client port.
int promote(const Target& target, std::uint64_t id) {
  return read_members(target, [&](const std::string& members) {
    std::optional<formats::ServerLine> member = find_member(members, id);
    if (!member) {
      return complain(fmt::format("server {} is not a member", id));
    }
    member->observer = false;
    const replica::VersionedServers current = replica::split_version(members);
    std::string wanted = fmt::format("server.{}={}", id, formats::canonical_value(*member));
    for (const std::string_view line : split_nonempty(current.servers, '\n')) {
      wanted += line.starts_with(fmt::format("server.{}=", id)) ? "" : fmt::format("\n{}", line);
    }
    return change(target, {.members = wanted, .from_version = raw(current.version)});
  });
}

// Returns the client addresses of member `id`, or none if its server line has no client port. Server lines list the
// plaintext port, so if the target uses TLS, a port is returned only if it also answers over TLS.
std::vector<client::Destination> addresses_in(const Target& target, const std::string& members, std::uint64_t id) {
  std::vector<client::Destination> found;
  for (const std::string_view line : split(members, '\n')) {
    const auto member = formats::parse_server_line(line);
    if (member && member->has_client && member->id == id) {
      const std::string& host = formats::host_for_clients(*member);
      std::ranges::move(target.destinations(host_and_port(host, member->client_port)), std::back_inserter(found));
    }
  }
  std::erase_if(found,
                [](const client::Destination& server) { return server.tls && ask_word(server, "srvr").empty(); });
  return found;
}

// Returns nothing if the server is down, is not serving, or does not allow `hash`. An empty answer to `hash` can mean
// either "down" or "no digest yet", so `srvr` is asked first.
std::optional<Digests> ask_digests(const client::Destination& server) {
  if (!ask_word(server, "srvr").contains("Mode: ")) {
    return std::nullopt;
  }
  const std::string answer = ask_word(server, "hash");
  Digests digests = parse_digests(answer);
  return answer.empty() || !digests.empty() ? std::optional(std::move(digests)) : std::nullopt;
}

// Checks that the members hold the same state. Also asks the addresses in --servers, because a member's server
// line may lack a client port.
int check(const Target& target, const std::string& members) {
  std::map<std::uint64_t, std::optional<Digests>> servers;
  for (const std::string_view line : split(members, '\n')) {
    if (const auto member = formats::parse_server_line(line)) {
      std::optional<Digests>& digests = servers[member->id];
      for (const client::Destination& address : addresses_in(target, members, member->id)) {
        if (!digests) {
          digests = ask_digests(address);
        }
      }
    }
  }
  for (const client::Destination& address : target.destinations(target.cluster.hosts())) {
    const std::optional<std::uint64_t> id = ask_number(address);
    if (id && servers.contains(*id) && !servers[*id]) {
      servers[*id] = ask_digests(address);
    }
  }
  const Comparison found = compare(servers);
  std::fputs(found.text.c_str(), stdout);
  if (found.differs) {
    (void)complain(
        "the servers' states differ: keep all data directories, and stop the servers that differ from the majority");
    return static_cast<int>(server::ExitCode::diverged);
  }
  return found.is_shown || found.is_too_early
             ? 0
             : complain(
                   "nothing was compared: two members must be running, be caught up and have hash in "
                   "4lw.commands.whitelist");
}

// Returns the id of the leader after a transfer from `former`. That server is asked first, because the new leader may
// be out of the command's reach. No other follower is believed, because it may not have heard of `former` yet.
std::optional<std::uint64_t> leader_after(const Leader& former, const std::vector<client::Destination>& servers) {
  const std::string clid = ask_word(former.server, "clid");
  if (const auto named = parse_number<std::uint64_t>(trimmed(value_after(clid, "leaderId=")))) {
    return named;
  }
  return find_leader(servers).and_then([](const Leader& leader) { return leader.number; });
}

int await_leader(std::uint64_t id, const Leader& former, const std::vector<client::Destination>& servers) {
  net::Poller pause;
  std::vector<net::Ready> ready;
  std::optional<std::uint64_t> leader;
  const MonoTime end = after_ms(net::monotonic_now(), transfer_ms);
  for (bool is_late = false; !is_late && leader != id;) {
    const MonoTime now = net::monotonic_now();
    is_late = now >= end;
    pause.wait(now, after_ms(now, look_ms), ready);
    leader = leader_after(former, servers);
  }
  if (leader == id) {
    std::fputs(fmt::format("server {} is the leader\n", id).c_str(), stdout);
    return 0;
  }
  return complain(leader ? fmt::format("server {} did not become the leader, which is server {}: check that it is a "
                                       "voting member and is running, and that its weight is not 0",
                                       id, *leader)
                         : fmt::format("it is not known whether server {} has become the leader, because no server "
                                       "that answers names one; list all members with --servers",
                                       id));
}

int transfer(const Target& target, std::uint64_t id, const std::string& members) {
  std::vector<client::Destination> servers = target.destinations(target.cluster.hosts());
  std::ranges::move(find_members(target.cluster.client_options(), members), std::back_inserter(servers));
  const std::optional<Leader> former = find_leader(servers);
  if (!former) {
    return complain("no server reports being the leader; list all members with --servers");
  }
  zk::Options at_leader = target.cluster.client_options();
  const client::Destination& place = former->server;
  const bool needs_name = target.tls || at_leader.sasl.mechanism == zk::SaslOptions::Mechanism::gssapi;
  at_leader.servers = host_and_port(needs_name ? place.host : place.address.host(), place.address.port());
  zk::Result<zk::Client> session = connect(at_leader);
  if (!session) {
    return complain(session.error().message);
  }
  const zk::Result<void> ordered = session->add_auth({std::string(replica::lead_scheme), std::to_string(id)});
  session->close();
  // The transfer may have begun although its reply was lost.
  return ordered || ordered.error().is_transient() ? await_leader(id, *former, servers)
                                                   : complain(explain(ordered.error()));
}

}  // namespace

void add_members(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand("members", "Show or change the members of a running cluster");
  auto arguments = std::make_shared<MembersArguments>();
  add_connection_flags(*command, arguments->connection);
  command->get_option("--connect-timeout")->description("How long to wait for a session, in milliseconds");
  command->require_subcommand(1);
  command->fallthrough();  // Accept these options after the subcommand too.
  const auto run = [arguments, &exit_code](const std::function<int(const Target&)>& carry_out) {
    return [arguments, &exit_code, carry_out] {
      const Result<Target> target = find_target(arguments->connection);
      exit_code = target ? carry_out(*target) : complain(target.error().message);
    };
  };
  CLI::App* listing = command->add_subcommand("list", "List the members with their health, and mark the leader");
  listing->add_flag("--json", arguments->json, "Print JSON");
  listing->callback(run([arguments](const Target& target) {
    return read_members(target, [&](const std::string& members) {
      status::list_members(target.cluster, target.tls, members, arguments->json);
      return 0;
    });
  }));
  command->add_subcommand("check", "Compare the members' state digests")->callback(run([](const Target& target) {
    return read_members(target, [&](const std::string& members) { return check(target, members); });
  }));
  CLI::App* adding = command->add_subcommand("add", "Add a running server, or change a member's role or address");
  adding->add_option("line", arguments->line, "Server line as in zoo.cfg: server.4=host:2888:3888:participant;2181")
      ->required();
  adding->callback(run([arguments](const Target& target) { return add(target, arguments->line); }));
  CLI::App* promoting = command->add_subcommand("promote", "Promote an observer to a voter");
  promoting->add_option("id", arguments->id, "Server id")->required();
  promoting->callback(run([arguments](const Target& target) { return promote(target, arguments->id); }));
  CLI::App* transferring =
      command->add_subcommand("transfer", "Transfer leadership to a server; clients see a short pause");
  transferring->add_option("id", arguments->id, "Server id")->required();
  transferring->callback(run([arguments](const Target& target) {
    return read_members(target, [&](const std::string& members) { return transfer(target, arguments->id, members); });
  }));
  CLI::App* removing =
      command->add_subcommand("remove", "Remove a server; it cannot rejoin with its old data directory");
  removing->add_option("id", arguments->id, "Server id")->required();
  removing->callback(
      run([arguments](const Target& target) { return change(target, {.leaving = std::to_string(arguments->id)}); }));
}

}  // namespace quorate::cli
