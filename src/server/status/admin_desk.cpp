#include "server/status/admin_desk.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "server/process/logging.hpp"
#include "server/process/process_facts.hpp"
#include "server/process/version.hpp"
#include "server/status/ensemble_status.hpp"
#include "storage/snapshots.hpp"
#include "tree/session_table.hpp"
#include "tree/tree.hpp"
#include "tree/watch_table.hpp"

namespace quorate::server {

namespace {

constexpr std::size_t paths_a_slice = 256;

admin::LatencyStatus status_of(const replica::LatencySpan& latency) {
  return {.count = latency.count,
          .sum_us = latency.sum_us,
          .minimum_us = latency.minimum_us,
          .maximum_us = latency.maximum_us};
}

// One value, if what it measures took place.
Histogram once(const std::optional<std::uint64_t>& value) {
  Histogram histogram;
  if (value) {
    histogram.record(*value);
  }
  return histogram;
}

}  // namespace

AdminDesk::AdminDesk(const Config& config, Sources sources, std::size_t descriptors_max, MonoTime started)
    : config_(config),
      sources_(std::move(sources)),
      whitelist_(config.four_letter_words, config.serves_read_only),
      descriptors_max_(descriptors_max),
      started_(started) {
  (void)environment();  // The first call reads a file, which must not happen during service.
}

void AdminDesk::answer(std::uint32_t front, const replica::Front::AdminRequest& request, MonoTime now, WallTime wall) {
  now_ = now;
  wall_ = wall;
  const Clients& asking = sources_.clients[front];
  if (!asking.front.awaits_word(request.connection)) {
    return;  // Who has gone meanwhile costs nothing.
  }
  const std::string_view name(request.word.data(), request.word.size());
  const std::optional<admin::Word> word = admin::recognise(name);
  // Without its argument a word comes only if it is not allowed anyway.
  if (!word || (whitelist_.allows(*word) && request.rest.size() < admin::argument_bytes(*word))) {
    asking.front.answer_admin(request.connection, "");
    return;
  }
  log_debug(fmt::format("four-letter word {} from {}", name, asking.port.host_of(request.connection)));
  const admin::Parts parts = whitelist_.allows(*word) ? admin::parts_of(*word) : admin::Parts{};
  const admin::Answer answer = admin::answer(
      *word, std::string_view(request.rest).substr(0, admin::argument_bytes(*word)), whitelist_, gather(parts));
  switch (answer.effect) {
    case admin::Effect::none:
      break;
    case admin::Effect::reset_server_statistics:
      std::ranges::for_each(sources_.clients, [](const Clients& each) { each.front.reset_stats(); });
      break;
    case admin::Effect::reset_connection_statistics:
      std::ranges::for_each(sources_.clients, [](const Clients& each) { each.front.reset_connection_stats(); });
      break;
    case admin::Effect::set_trace_mask:
      trace_mask_ = answer.trace_mask;
      break;
  }
  asking.front.answer_admin(request.connection, answer.text);
}

admin::Snapshot AdminDesk::gather(const admin::Parts& parts) const {
  admin::Snapshot snapshot;
  gather_server(snapshot.server);
  if (parts.metrics) {
    gather_memory(snapshot.server);
    snapshot.server.open_files = open_descriptors();
    snapshot.metrics = gather_metrics();
  }
  if (parts.connections) {
    gather_connections(snapshot);
  }
  if (parts.sessions) {
    gather_sessions(snapshot);
  }
  if (parts.ephemerals) {
    gather_ephemerals(snapshot);
  }
  if (parts.watch_summary) {
    for (const Clients& each : sources_.clients) {  // A path counts once a loop that watches it.
      snapshot.watch_summary.watchers += each.front.watches().data_watcher_count();
      snapshot.watch_summary.paths += each.front.watches().data_path_count();
      snapshot.watch_summary.watches += each.front.watches().data_watch_count();
    }
  }
  if (parts.watches) {
    gather_watches(snapshot);
  }
  if (parts.digests) {
    sources_.replica.for_each_digest(
        [&](Zxid zxid, std::uint64_t digest) { snapshot.digests.push_back({.zxid = zxid, .digest = digest}); });
  }
  if (parts.configuration) {
    gather_configuration(snapshot.configuration);
  }
  if (parts.directories || parts.configuration) {
    gather_directories(snapshot.directories);
  }
  if (parts.environment) {
    snapshot.environment = environment();
  }
  return snapshot;
}

replica::FrontStats AdminDesk::stats_of_fronts() const {
  replica::FrontStats sum = sources_.clients.front().front.stats();
  for (std::size_t front = 1; front < sources_.clients.size(); ++front) {
    sum.add(sources_.clients[front].front.stats());
  }
  return sum;
}

void AdminDesk::gather_server(admin::ServerStatus& into) const {
  const replica::FrontStats front = stats_of_fronts();
  const tree::Tree& tree = sources_.replica.tree();
  into.version = admin::version_text(version(), commit(), commit_date());
  into.serving = sources_.replica.is_serving();
  if (sources_.peers) {
    into.serving = has_service(sources_.replica, config_.cluster, now_);
    into.role = role_in(sources_.replica);
    into.ensemble = ensemble_status(sources_.replica, *sources_.peers, config_.cluster, now_);
    into.read_only_mode = sources_.clients.front().front.is_read_only();
    into.serving = into.serving || into.read_only_mode;
    into.role = into.read_only_mode ? admin::Role::read_only : into.role;
  }
  into.latency = status_of(front.since_reset.latency);
  into.packets_received = front.since_reset.traffic.packets_received;
  into.packets_sent = front.since_reset.traffic.packets_sent;
  into.connections = front.connections;
  into.outstanding = front.outstanding;
  into.last_zxid = tree.last_zxid();
  const raft::Core& core = sources_.replica.core();
  into.term = core.term();
  into.log_last = core.log().last().index;
  into.log_durable = core.durable_index();
  into.log_commit = core.commit_index();
  into.log_applied = core.applied_index();
  into.feature_level = sources_.replica.feature_level();
  into.znodes = tree.znode_count();
  into.ephemerals = tree.ephemeral_count();
  into.data_bytes = static_cast<std::uint64_t>(std::max<std::int64_t>(tree.approximate_data_size(), 0));
  into.sessions = tree.sessions().size();
  into.files_max = descriptors_max_;
  into.uptime_ms = static_cast<std::uint64_t>(elapsed_us(started_, now_) / 1000);
  into.response_sizes = {
      .last = front.reply_bytes_last, .minimum = front.reply_bytes_min, .maximum = front.reply_bytes_max};
  into.trace_mask = trace_mask_;
  for (const Clients& each : sources_.clients) {
    into.watches += each.front.watches().watch_count();
    into.connection_drop_probability =
        std::max(into.connection_drop_probability, each.front.connection_drop_probability());
  }
}

// Walks all ACLs and connections, so only for who asks.
void AdminDesk::gather_memory(admin::ServerStatus& into) const {
  const tree::Tree& tree = sources_.replica.tree();
  into.memory = {.resident_bytes = resident_bytes(),
                 .tree_bytes = tree.memory_bytes(),
                 .tree_live_bytes = tree.live_bytes(),
                 .tree_limit_bytes = config_.tree_bytes_max.value_or(0),
                 .log_bytes = sources_.replica.core().log().bytes()};
  for (const Clients& each : sources_.clients) {
    into.memory.watch_bytes += each.front.watches().bytes();
  }
}

std::unique_ptr<admin::Metrics> AdminDesk::gather_metrics() const {
  auto metrics = std::make_unique<admin::Metrics>();
  const replica::FrontStats front = stats_of_fronts();
  const replica::ReplicaStats& replica = sources_.replica.stats();
  metrics->read_latency_us = front.read_latency_us;
  metrics->update_latency_us = front.write_latency_us;
  metrics->fsync_us = sources_.log.stats().flush_us;
  metrics->snapshot_us = sources_.snapshotter.stats().took_us;
  metrics->snapshots_failed = sources_.snapshotter.stats().failed;
  metrics->startup_us = once(sources_.start.whole_us);
  metrics->startup_snapshot_load_us = once(sources_.start.snapshot_us);
  metrics->startup_log_load_us = once(sources_.start.log_us);
  metrics->startup_entries_loaded = once(sources_.start.entries);
  metrics->created_watches = replica.created_watches;
  metrics->deleted_watches = replica.deleted_watches;
  metrics->changed_watches = replica.changed_watches;
  metrics->children_watches = replica.children_watches;
  metrics->propagation_ms = replica.propagation_ms;
  metrics->batch_entries = sources_.log.stats().batch_entries;
  metrics->commits = raw(sources_.replica.core().commit_index());
  metrics->proposals = replica.proposals;
  if (sources_.peers) {
    metrics->elections = replica.elections;
    metrics->election_us = replica.election_us;
    metrics->snapshots_sent = sources_.catch_up->snapshots_sent();
    metrics->peer_links_refused = sources_.peers->link_stats().refused;
    metrics->peer_links_broken = sources_.peers->link_stats().broken;
    metrics->digest_mismatches = replica.disputed_at ? 1 : 0;  // Where it is this server's, the process has ended.
  }
  metrics->connection_requests = front.sessions_connected;
  metrics->connections_rejected = sources_.door.refused();
  metrics->connections_dropped = front.clients_vanished + front.slow_readers_closed + front.malformed_closed +
                                 front.handshakes_timed_out + front.connections_rate_limited +
                                 front.large_requests_rejected + front.late_requests_dropped;
  metrics->handshakes_timed_out = front.handshakes_timed_out;
  metrics->resumes_asked = front.resumes_asked;
  metrics->sessions_expired = replica.sessions_expired;
  metrics->bytes_received = front.bytes_received;
  metrics->response_bytes = front.bytes_sent;
  metrics->watch_bytes = front.event_bytes;
  metrics->stale_requests_dropped = front.late_requests_dropped;
  metrics->is_disk_full = sources_.log.is_disk_full();
  metrics->writes_refused = replica.refused;
  metrics->writes_refused_for_memory = replica.refused_for_memory;
  metrics->connections_rate_limited = front.connections_rate_limited;
  metrics->requests_throttled = front.operations_throttled;
  metrics->large_requests_rejected = front.large_requests_rejected;
  metrics->auth_failures = front.auth_failed;
  metrics->slow_fsyncs = sources_.log.stats().slow_flushes;
  return metrics;
}

WallTime AdminDesk::wall_of(MonoTime time) const {
  return WallTime{raw(wall_) - elapsed_us(time, now_) / 1000};
}

void AdminDesk::gather_connections(admin::Snapshot& into) const {
  admin::GatherBudget budget;
  const auto gather = [&](const replica::ConnectionInfo& info) {
    if (!budget.spend(info.ip.size() + 160)) {
      return;
    }
    const std::string host =
        info.ip.find(':') == std::string_view::npos ? std::string(info.ip) : fmt::format("[{}]", info.ip);
    admin::ConnectionStatus status{.peer = fmt::format("{}:{}", host, info.port),
                                   .reading = info.wants_input,
                                   .writing = info.has_output,
                                   .queued = info.queued,
                                   .received = info.traffic.packets_received,
                                   .sent = info.traffic.packets_sent,
                                   .session = std::nullopt};
    status.expires = wall_of(after_ms(info.opened, config_.handshake_timeout_ms));
    if (info.session != SessionId{}) {
      status.expires = wall_of(after_ms(now_, info.timeout_ms));
      status.session = admin::ConnectionStatus::Session{
          .id = info.session,
          .last_operation = info.last_operation,
          .established = wall_of(info.opened),
          .timeout_ms = info.timeout_ms,
          .last_xid = info.last_xid,
          .last_zxid = info.last_zxid,
          .response_ms = raw(info.last_reply) / 1000,
          .last_latency_us = static_cast<std::uint64_t>(std::max<std::int64_t>(info.last_latency_us, 0)),
          .latency = {.count = info.latency_count,
                      .sum_us = static_cast<std::uint64_t>(info.latency_sum_us),
                      .minimum_us = static_cast<std::uint64_t>(info.latency_min_us),
                      .maximum_us = static_cast<std::uint64_t>(info.latency_max_us)}};
    }
    into.connections.push_back(std::move(status));
  };
  std::ranges::for_each(sources_.clients, [&](const Clients& each) { each.front.for_each_connection(gather); });
  into.omitted.connections = budget.is_spent();
}

void AdminDesk::gather_sessions(admin::Snapshot& into) const {
  admin::GatherBudget budget;
  const tree::SessionTable& sessions = sources_.replica.tree().sessions();
  if (sources_.peers && role_in(sources_.replica) != admin::Role::leader) {
    // When a session expires is the leader's to know.
    const tree::Session* session = sessions.find_first();
    for (; session != nullptr && budget.spend(32); session = sessions.find_after(session->id)) {
      into.sessions.push_back({.id = session->id, .timeout_ms = session->timeout_ms, .expires = std::nullopt});
    }
    into.omitted.sessions = budget.is_spent();
    return;
  }
  const auto gather = [&](MonoTime expires, const std::vector<SessionId>& ids) {
    for (const SessionId id : ids) {
      const tree::Session* session = sessions.find(id);
      if (session != nullptr && budget.spend(32)) {
        into.sessions.push_back({.id = id, .timeout_ms = session->timeout_ms, .expires = wall_of(expires)});
      }
    }
  };
  sources_.replica.expiry().for_each_bucket(gather, admin::GatherBudget::rows_default + 1);
  into.omitted.sessions = budget.is_spent();
}

void AdminDesk::gather_ephemerals(admin::Snapshot& into) const {
  admin::GatherBudget budget;
  const tree::Tree& tree = sources_.replica.tree();
  const tree::Session* session = tree.sessions().find_first();
  while (session != nullptr && !budget.is_spent()) {
    tree.for_each_ephemeral(session->id, [&](std::string_view path) {
      if (budget.spend(path.size() + 16)) {
        into.ephemerals.push_back({.owner = session->id, .path = std::string(path)});
      }
      return !budget.is_spent();
    });
    session = tree.sessions().find_after(session->id);
  }
  into.omitted.ephemerals = budget.is_spent();
}

void AdminDesk::gather_watches(admin::Snapshot& into) const {
  admin::GatherBudget budget;
  for (const Clients& each : sources_.clients) {
    gather_watches(each.front, budget, into);
  }
  into.omitted.watches = budget.is_spent();
}

void AdminDesk::gather_watches(replica::Front& front, admin::GatherBudget& budget, admin::Snapshot& into) {
  std::unordered_map<std::uint32_t, SessionId> sessions;
  front.for_each_connection(
      [&sessions](const replica::ConnectionInfo& info) { sessions.emplace(info.watcher, info.session); });
  std::uint32_t cursor = 0;
  do {
    cursor =
        front.watches().walk_data_watches(cursor, paths_a_slice, [&](std::string_view path, tree::WatcherId watcher) {
          const auto owner = sessions.find(static_cast<std::uint32_t>(watcher));
          if (owner != sessions.end() && budget.spend(path.size() + 24)) {
            into.watches.push_back({.session = owner->second, .path = std::string(path)});
          }
        });
  } while (cursor != 0 && !budget.is_spent());
}

void AdminDesk::gather_configuration(admin::ConfigurationStatus& into) const {
  into.client_port =
      sources_.door.listeners().empty() ? config_.port : sources_.door.listeners().front().address().port();
  into.data_directory = config_.data_directory;
  into.log_directory = config_.log_directory;
  into.tick_ms = config_.tick_ms;
  into.connections_per_address_max = static_cast<std::int64_t>(config_.connections_per_address_max);
  into.min_session_timeout_ms = config_.min_session_timeout_ms;
  into.max_session_timeout_ms = config_.max_session_timeout_ms;
  into.listen_backlog = config_.listen_backlog;
  into.server = NodeId{0};  // A server that runs alone says 0 (operations 2.5).
  if (sources_.peers) {
    into.server = config_.node;
    into.ensemble = ensemble_configuration(sources_.replica, config_);
  }
}

void AdminDesk::gather_directories(admin::DirectoryStatus& into) const {
  into.log_bytes = sources_.log.wal().disk_bytes();
  into.data_bytes = sources_.snapshotter.disk_bytes();
  if (config_.data_directory == config_.log_directory) {
    // One directory for both: both say the same (operations 2.2).
    into.data_bytes += into.log_bytes;
    into.log_bytes = into.data_bytes;
  }
}

}  // namespace quorate::server
