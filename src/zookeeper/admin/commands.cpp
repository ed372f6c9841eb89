#include "zookeeper/admin/commands.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <optional>
#include <ranges>
#include <string>

#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"
#include "zookeeper/admin/formats.hpp"
#include "zookeeper/admin/text.hpp"

namespace quorate::admin {
namespace {

using ErrorText = std::string_view;

std::int64_t whole_ms(std::uint64_t microseconds) {
  return static_cast<std::int64_t>(microseconds / 1000);
}

void note_truncation(bool is_truncated, JsonWriter& json) {
  if (is_truncated) {
    json.field("truncated", true);
  }
}

template <class Key, class Value>
void write_groups(std::string_view name, std::map<Key, std::vector<Value>>& groups, JsonWriter& json) {
  json.key(name).begin_object();
  for (auto& [key, values] : groups) {
    std::ranges::sort(values);
    json.field(fmt::format("{}", key), values);
  }
  json.end();
}

// ---- Connections and sessions.

void write_session(const ConnectionStatus::Session& session, JsonWriter& json) {
  const LatencyStatus& latency = session.latency;
  json.field("session_id", raw(session.id));
  json.field("last_operation", session.id != SessionId{} ? std::optional(session.last_operation) : std::nullopt);
  json.field("established", raw(session.established));
  json.field("session_timeout", session.timeout_ms);
  json.field("last_cxid", session.last_xid);
  json.field("last_zxid", raw(session.last_zxid));
  json.field("last_response_time", session.response_ms);
  json.field("last_latency", whole_ms(session.last_latency_us));
  json.field("min_latency", whole_ms(latency.minimum_us));
  json.field("avg_latency", whole_ms(latency.sum_us / std::max<std::uint64_t>(latency.count, 1)));
  json.field("max_latency", whole_ms(latency.maximum_us));
}

void write_connection_lists(const Snapshot& snapshot, bool is_brief, JsonWriter& json) {
  for (const bool is_secure : {false, true}) {
    json.key(is_secure ? "secure_connections" : "connections").begin_array();
    for (const ConnectionStatus& connection : snapshot.connections) {
      if (connection.is_secure != is_secure) {
        continue;
      }
      json.begin_object();
      json.field("remote_socket_address", connection.peer);
      json.field("interest_ops", (connection.reading ? 1 : 0) + (connection.writing ? 4 : 0));
      json.field("outstanding_requests", connection.queued);
      json.field("packets_received", connection.received);
      json.field("packets_sent", connection.sent);
      if (!is_brief) {
        write_session(connection.session.value_or(ConnectionStatus::Session{
                          .established = connection.opened, .last_xid = 0, .last_zxid = {}, .latency = {}}),
                      json);
      }
      json.end();
    }
    json.end();
  }
  note_truncation(snapshot.omitted.connections, json);
}

ErrorText write_connections(const Snapshot& snapshot, JsonWriter& json) {
  write_connection_lists(snapshot, false, json);
  return {};
}

ErrorText write_dump(const Snapshot& snapshot, JsonWriter& json) {
  std::map<std::int64_t, std::vector<std::int64_t>> expiries;
  for (const SessionStatus& session : snapshot.sessions) {
    if (session.expires) {
      expiries[raw(*session.expires)].push_back(raw(session.id));
    }
  }
  write_groups("expiry_time_to_session_ids", expiries, json);
  std::map<std::int64_t, std::vector<std::string_view>> owners;
  for (const EphemeralStatus& ephemeral : snapshot.ephemerals) {
    owners[raw(ephemeral.owner)].push_back(ephemeral.path);
  }
  write_groups("session_id_to_ephemeral_paths", owners, json);
  note_truncation(snapshot.omitted.sessions || snapshot.omitted.ephemerals, json);
  return {};
}

ErrorText write_watches(const Snapshot& snapshot, JsonWriter& json) {
  std::map<std::int64_t, std::vector<std::string_view>> sessions;
  for (const WatchStatus& watch : snapshot.watches) {
    sessions[raw(watch.session)].push_back(watch.path);
  }
  write_groups("session_id_to_watched_paths", sessions, json);
  note_truncation(snapshot.omitted.watches, json);
  return {};
}

ErrorText write_watches_by_path(const Snapshot& snapshot, JsonWriter& json) {
  std::map<std::string_view, std::vector<std::int64_t>> paths;
  for (const WatchStatus& watch : snapshot.watches) {
    paths[watch.path].push_back(raw(watch.session));
  }
  write_groups("path_to_session_ids", paths, json);
  note_truncation(snapshot.omitted.watches, json);
  return {};
}

ErrorText write_watch_summary(const Snapshot& snapshot, JsonWriter& json) {
  json.field("num_connections", snapshot.watch_summary.watchers);
  json.field("num_paths", snapshot.watch_summary.paths);
  json.field("num_total_watches", snapshot.watch_summary.watches);
  return {};
}

// ---- The server.

ErrorText write_configuration(const Snapshot& snapshot, JsonWriter& json) {
  const ConfigurationStatus& configuration = snapshot.configuration;
  json.field("client_port", configuration.client_port);
  json.field("data_dir", configuration.data_directory);
  json.field("data_log_dir", configuration.log_directory);
  json.field("tick_time", configuration.tick_ms);
  json.field("max_client_cnxns", configuration.connections_per_address_max);
  json.field("min_session_timeout", configuration.min_session_timeout_ms);
  json.field("max_session_timeout", configuration.max_session_timeout_ms);
  json.field("server_id", raw(configuration.server));
  json.field("client_port_listen_backlog", configuration.listen_backlog);
  return {};
}

ErrorText write_dirs(const Snapshot& snapshot, JsonWriter& json) {
  json.field("datadir_size", snapshot.directories.data_bytes);
  json.field("logdir_size", snapshot.directories.log_bytes);
  return {};
}

ErrorText write_environment(const Snapshot& snapshot, JsonWriter& json) {
  for (const Figure& figure : list_environment(snapshot.environment, snapshot.server.version)) {
    json.field(figure.name, figure.value);
  }
  return {};
}

ErrorText write_trace_mask(const Snapshot& snapshot, JsonWriter& json) {
  json.field("tracemask", snapshot.server.trace_mask);
  return {};
}

ErrorText write_hash(const Snapshot& snapshot, JsonWriter& json) {
  constexpr int digest_version = 2;  // The version that ZooKeeper reports, although our digest function differs.
  json.key("digests").begin_array();
  for (const DigestStatus& digest : snapshot.digests) {
    json.begin_object();
    json.field("zxid", raw(digest.zxid));
    json.field("digest", static_cast<std::int64_t>(digest.digest));
    json.field("digest_version", digest_version);
    json.end();
  }
  json.end();
  return {};
}

ErrorText write_is_read_only(const Snapshot& snapshot, JsonWriter& json) {
  json.field("read_only", snapshot.server.refuses_writes());
  return {};
}

ErrorText write_last_snapshot(const Snapshot& snapshot, JsonWriter& json) {
  json.field("zxid", fmt::format("{:x}", static_cast<std::uint64_t>(raw(snapshot.directories.snapshot_zxid))));
  json.field("timestamp", snapshot.directories.snapshot_seconds);
  return {};
}

ErrorText write_monitor(const Snapshot& snapshot, JsonWriter& json) {
  for (const Figure& figure : list_monitor(snapshot.server, snapshot.metrics.get())) {
    if (figure.is_number) {
      json.key(figure.name).literal(figure.value);
    } else {
      json.key(figure.name).value(figure.value);
    }
  }
  return {};
}

ErrorText write_nothing(const Snapshot& /*snapshot*/, JsonWriter& /*json*/) {
  return {};
}

void write_sizes(std::string_view name, const SizeStatus& sizes, JsonWriter& json) {
  json.key(name).begin_object();
  json.field("last_buffer_size", sizes.last);
  json.field("min_buffer_size", sizes.minimum);
  json.field("max_buffer_size", sizes.maximum);
  json.end();
}

ErrorText write_server_stats(const Snapshot& snapshot, JsonWriter& json) {
  const ServerStatus& server = snapshot.server;
  json.field("version", server.version);
  json.field("read_only", server.refuses_writes());
  json.key("server_stats").begin_object();
  json.field("packets_sent", server.packets_sent);
  json.field("packets_received", server.packets_received);
  json.field("fsync_threshold_exceed_count", snapshot.metrics->log.slow_flushes);
  write_sizes("client_response_stats", server.response_sizes, json);
  json.field("provider_null", false);
  json.field("server_state", describe(server.role));
  json.field("outstanding_requests", server.outstanding);
  json.field("min_latency", whole_ms(server.latency.minimum_us));
  json.key("avg_latency").literal(decimal(server.latency.sum_us, server.latency.count * 1000));
  json.field("max_latency", whole_ms(server.latency.maximum_us));
  json.field("data_dir_size", snapshot.directories.data_bytes);
  json.field("log_dir_size", snapshot.directories.log_bytes);
  json.field("last_processed_zxid", raw(server.last_zxid));
  json.field("num_alive_client_connections", server.connections);
  json.field("uptime", server.uptime_ms);
  json.field("auth_failed_count", snapshot.metrics->clients.auth_failed);
  json.field("non_mtlsremote_conn_count", snapshot.metrics->plaintext_remote_connections);
  json.field("non_mtlslocal_conn_count", snapshot.metrics->plaintext_local_connections);
  json.end();
  write_sizes("client_response", server.response_sizes, json);
  if (server.ensemble && server.ensemble->leader) {
    write_sizes("proposal_stats", server.ensemble->leader->proposal_sizes, json);
  }
  json.field("node_count", server.znodes + 1);
  return {};
}

ErrorText write_stats(const Snapshot& snapshot, JsonWriter& json) {
  write_server_stats(snapshot, json);
  write_connection_lists(snapshot, true, json);
  return {};
}

// ---- The cluster.

const formats::ServerLine* line_of(const Snapshot& snapshot, NodeId id) {
  const auto found =
      std::ranges::find(snapshot.members, id, [](const formats::ServerLine& line) { return node_id(line.id); });
  return found == snapshot.members.end() ? nullptr : &*found;
}

using PortOfAddress = std::uint16_t formats::ServerAddress::*;

std::vector<std::string> addresses_of(const formats::ServerLine& line, PortOfAddress port, const char* host = nullptr) {
  return vector_of(line.addresses, [&](const formats::ServerAddress& address) {
    return host_and_port(host != nullptr ? std::string_view(host) : address.host, address.*port);
  });
}

void write_client_address(const formats::ServerLine& line, JsonWriter& json) {
  json.field("client_address", line.has_client ? host_and_port(line.client_host, line.client_port) : std::string());
}

ErrorText write_leader(const Snapshot& snapshot, JsonWriter& json) {
  const ServerStatus& server = snapshot.server;
  if (!server.ensemble || server.read_only_mode) {
    return "server is not initialized";
  }
  const formats::ServerLine* leader = line_of(snapshot, server.ensemble->leader_id);
  json.field("is_leader", server.role == Role::leader);
  json.field("leader_id", leader != nullptr ? static_cast<std::int64_t>(leader->id) : -1);
  json.field("leader_ip", leader != nullptr ? leader->addresses.front().host : std::string());
  return {};
}

ErrorText write_observers(const Snapshot& snapshot, JsonWriter& json) {
  const std::optional<EnsembleStatus>& ensemble = snapshot.server.ensemble;
  const LeaderStatus leader = ensemble ? ensemble->leader.value_or(LeaderStatus{}) : LeaderStatus{};
  json.field("synced_observers", leader.synced_observers);
  json.key("observers").begin_array();
  for (const LeaderStatus::Lag& lag : leader.lags) {
    const formats::ServerLine* line = line_of(snapshot, lag.server);
    if (line != nullptr && line->observer && lag.is_connected) {
      json.begin_object();
      json.field("remote_socket_address", addresses_of(*line, &formats::ServerAddress::quorum_port).front());
      json.field("sid", line->id);
      json.field("established", raw(lag.established));
      json.field("queued_packets", lag.entries);
      json.field("queued_packets_size", lag.queued_bytes);
      json.field("packets_received", lag.packets_received);
      json.field("packets_sent", lag.packets_sent);
      json.field("requests", lag.requests);
      json.field("last_zxid", raw(lag.zxid));
      json.end();
    }
  }
  json.end();
  return {};
}

ErrorText write_voting_view(const Snapshot& snapshot, JsonWriter& json) {
  json.key("current_config").begin_object();
  for (const formats::ServerLine& line : snapshot.members) {
    if (line.observer) {
      continue;
    }
    json.key(std::to_string(line.id)).begin_object();
    json.field("server_addresses", addresses_of(line, &formats::ServerAddress::quorum_port));
    json.field("election_addresses", addresses_of(line, &formats::ServerAddress::election_port));
    write_client_address(line, json);
    json.field("learner_type", "participant");
    json.end();
  }
  json.end();
  return {};
}

void write_addresses(std::string_view name, const formats::ServerLine& line, PortOfAddress port, JsonWriter& json) {
  const std::vector<std::string> all = addresses_of(line, port);
  json.key(name).begin_object();
  json.field("empty", false);
  for (const char* key : {"all_addresses", "all_reachable_addresses", "all_reachable_addresses_or_all"}) {
    json.field(key, all);
  }
  for (const char* key : {"one", "reachable_address", "reachable_or_one"}) {
    json.field(key, all.front());
  }
  json.field("wildcard_addresses", addresses_of(line, port, "0.0.0.0"));
  json.field("all_ports", line.addresses | std::views::transform(port));
  json.field("all_host_strings", line.addresses | std::views::transform(&formats::ServerAddress::host));
  json.end();
}

ErrorText write_zabstate(const Snapshot& snapshot, JsonWriter& json) {
  const ServerStatus& server = snapshot.server;
  if (!server.ensemble || !server.serving || server.read_only_mode) {
    json.field("voting", false);
    json.field("zabstate", "");
    return {};
  }
  const formats::ServerLine* own = line_of(snapshot, server.ensemble->own_id);
  json.field("myid", raw(server.ensemble->own_id));
  json.field("is_leader", server.role == Role::leader);
  if (own != nullptr) {
    write_addresses("quorum_address", *own, &formats::ServerAddress::quorum_port, json);
    write_addresses("election_address", *own, &formats::ServerAddress::election_port, json);
    write_client_address(*own, json);
  }
  json.field("voting", own != nullptr && !own->observer);
  json.field("last_zxid", fmt::format("0x{:x}", raw(server.last_zxid)));
  json.field("zab_epoch", raw(server.last_zxid) >> 32);
  json.field("zab_counter", raw(server.last_zxid) & 0xffffffff);
  json.field("zabstate", "broadcast");
  return {};
}

}  // namespace

std::span<const StatusCommand> status_commands() {
  static const std::vector<StatusCommand> commands = {
      {{"configuration", "conf", "config"}, {.configuration = true}, write_configuration},
      {{"connections", "cons"}, {.connections = true}, write_connections},
      {{"dirs"}, {.directories = true}, write_dirs},
      {{"dump"}, {.sessions = true, .ephemerals = true}, write_dump},
      {{"environment", "env", "envi"}, {.environment = true}, write_environment, false},
      {{"get_trace_mask", "gtmk"}, {}, write_trace_mask, false},
      {{"hash"}, {.digests = true}, write_hash},
      {{"is_read_only", "isro"}, {}, write_is_read_only},
      {{"last_snapshot", "lsnp"}, {.directories = true}, write_last_snapshot},
      {{"leader", "lead"}, {.members = true}, write_leader},
      {{"monitor", "mntr"}, {.metrics = true}, write_monitor},
      {{"observers", "obsr"}, {.members = true}, write_observers},
      {{"ruok"}, {}, write_nothing},
      {{"server_stats", "srvr"}, {.metrics = true, .directories = true}, write_server_stats},
      {{"stats", "stat"}, {.metrics = true, .connections = true, .directories = true}, write_stats},
      {{"voting_view"}, {.members = true}, write_voting_view},
      {{"watch_summary", "wchs"}, {.watch_summary = true}, write_watch_summary},
      {{"watches", "wchc"}, {.watches = true}, write_watches},
      {{"watches_by_path", "wchp"}, {.watches = true}, write_watches_by_path},
      {{"zabstate"}, {.members = true}, write_zabstate, false},
  };
  return commands;
}

}  // namespace quorate::admin
