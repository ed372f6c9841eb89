#include "replicated_log/host/member/start_stages.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <optional>

#include "replicated_log/host/common/copy_rules.hpp"
#include "replicated_log/host/common/split_risk.hpp"
#include "replicated_log/host/disk/loss_files.hpp"
#include "replicated_log/host/startup/empty_guard.hpp"
#include "replicated_log/host/startup/restored_directory.hpp"
#include "replicated_log/storage/opening/explain.hpp"

namespace quorate::host {

namespace {

storage::Identity without_cluster(storage::Identity identity) {
  identity.cluster_high = 0;
  identity.cluster_low = 0;
  return identity;
}

}  // namespace

Result<void> BootstrapStage::turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) {
  for (const auto& [from, message] : received) {
    founding_.receive(from, message);
  }
  if (Result<void> turned = founding_.turn(now); !turned) {
    return turned;
  }
  founding_.take_outgoing(outgoing);
  log_standing(now);
  return {};
}

// Logs the bootstrap status, at most once a second if it changes, and otherwise twice a minute.
void BootstrapStage::log_standing(MonoTime now) {
  constexpr std::int64_t line_interval_ms = 1000;
  constexpr std::int64_t repetition_interval_ms = 30'000;
  const paxos::Report report = founding_.report();
  std::string text = describe(report);
  if (options_.cluster.report_exchange) {
    options_.cluster.report_exchange->set_wait_reason(text);
  }
  if (options_.cluster.report_exchange &&
      (report.standing != paxos::Standing::member || report.objection != paxos::Objection::none)) {
    text += ". If this lasts, run quorate doctor";
  }
  if (now < next_line_ || (text == logged_ && now < next_repetition_)) {
    return;
  }
  if (report.objection == paxos::Objection::none) {
    options_.logger.info(text);
  } else {
    options_.logger.warning(text);
  }
  logged_ = std::move(text);
  next_line_ = after_ms(now, line_interval_ms);
  next_repetition_ = after_ms(now, repetition_interval_ms);
}

ClusterSearch::ClusterSearch(const PeerOptions& options, storage::DataDirectory& directory,
                             const paxos::FoundingState& state)
    : BootstrapStage(options, directory, state),
      is_after_loss_(read_departure(directory.disk(), directory.paths().data).value_or(std::nullopt).has_value()),
      has_had_data_(state.restore.backup || storage::has_set_aside(directory)),
      yields_to_source_(options.cluster.report_exchange && yields_to_source(directory, state)) {
  if (storage::has_set_aside(directory) && !state.restore.backup) {
    options.logger.warning(
        fmt::format("{} holds data that this server has set aside, so it skips bootstrap and waits to join",
                    storage::set_aside_paths(directory.paths()).data));
  }
}

// Omits the cluster id. A directory restored from a backup already has one, but that cluster does not exist until the
// voters have agreed on it.
storage::Identity ClusterSearch::identity() const {
  return without_cluster(directory_.identity());
}

Result<void> ClusterSearch::turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) {
  constexpr std::int64_t look_interval_ms = 1000;
  if (now >= next_look_) {
    next_look_ = after_ms(now, look_interval_ms);
    may_be_empty_ = may_be_empty(options_.cluster, directory_.disk(), directory_.paths());
  }
  holder_ = NodeId{};
  for (const ServerReport& report :
       options_.cluster.report_exchange ? options_.cluster.report_exchange->reports() : ServerReports()) {
    if (report.directory > ServerReport::Directory::empty) {
      holder_ = report.server;
    }
  }
  // A server that cannot be asked may belong to a cluster, so it must not pass for absent.
  const bool is_unsure = incompatible_ != NodeId{};
  founding_.restrain({.bars_bootstrap = is_unsure || !may_be_empty_ || holder_ != NodeId{},
                      .awaits_all = is_unsure || (!may_be_empty_ && !has_had_data_),
                      .bars_restore = yields_to_source_ && must_yield(now)});
  return BootstrapStage::turn(received, now, outgoing);
}

// A voter's report arrives before its answer, for which the election waits. Observers take no part in the election, so
// this stage gives them time to report.
bool ClusterSearch::must_yield(MonoTime now) {
  constexpr std::int64_t observer_wait_ms = 2000;
  began_ = began_.value_or(now);
  const ServerReports reports = options_.cluster.report_exchange->reports();
  newer_.update(options_.cluster.report_exchange->own(), reports);
  const auto is_silent_observer = [](const ServerReport& report) {
    return !report.is_voter && report.state == ServerReport::State::not_seen;
  };
  return !newer_.servers().empty() ||
         (now < after_ms(*began_, observer_wait_ms) && std::ranges::any_of(reports, is_silent_observer));
}

bool ClusterSearch::is_over(MonoTime /*now*/) const {
  return cluster() != nullptr || options_.cluster.has_new_lines();
}

std::string ClusterSearch::describe(const paxos::Report& report) const {
  if (incompatible_ != NodeId{} && report.standing != paxos::Standing::member) {
    return fmt::format("waiting for server {}, whose release cannot run beside this one", raw(incompatible_));
  }
  if (const std::vector<NodeId> newer = newer_.servers();
      !newer.empty() && report.standing == paxos::Standing::restoring) {
    return fmt::format(
        "restore: no cluster starts from this server's data, because it lacks later writes that are on {}. To give "
        "those up, stop all servers, and repeat the restore or rescue with --set-aside",
        servers_named(newer));
  }
  if (is_after_loss_ && report.standing == paxos::Standing::restoring) {
    return "this server has left its cluster after an accepted loss, and waits for a majority of the listed voters to "
           "follow. Start them all with their data; one that does not follow says why in its log";
  }
  if (options_.cluster.only_joins && report.standing == paxos::Standing::asking) {
    return "waiting to join: none of the listed servers has answered as a member of a cluster";
  }
  if (report.standing == paxos::Standing::asking && !may_be_empty_) {
    return "waiting to join: " + storage::explain_unproven(directory_.paths());
  }
  if (report.standing == paxos::Standing::asking && holder_ != NodeId{}) {
    return fmt::format("no empty cluster is bootstrapped, because server {} holds data or an unfinished restore",
                       raw(holder_));
  }
  return paxos::describe(report);
}

SecondClusterCheck::SecondClusterCheck(const PeerOptions& options, storage::DataDirectory& directory,
                                       const paxos::Cluster& cluster, MonoTime now)
    : BootstrapStage(options, directory, paxos::FoundingState{.enrolled = {}, .decree = {}, .cluster = cluster}),
      cluster_(cluster.id),
      began_(now) {
  // Tell the others that our cluster has a leader, since this server could lead at once. Another sole voter that is
  // running the same check then does not start.
  founding_.set_led(true);
}

// The stage remembers that another cluster has reported a leader, even if its servers stop answering afterwards.
Result<void> SecondClusterCheck::turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) {
  Result<void> turned = BootstrapStage::turn(received, now, outgoing);
  has_met_other_leader_ = has_met_other_leader_ || founding_.report().is_other_led;
  return turned;
}

// A second cluster blocks the start only if it has a leader. Without one, it may be the dead cluster from which this
// server was rescued. So wait long enough for an election there, and start if no leader appears.
bool SecondClusterCheck::is_over(MonoTime now) const {
  constexpr std::int64_t answer_wait_ms = 1000;
  constexpr std::int64_t election_wait_ms_min = 10'000;
  constexpr std::int64_t election_timeouts = 10;
  const paxos::Report report = founding_.report();
  if (report.objection != paxos::Objection::two_clusters) {
    return report.silent.empty() || now >= after_ms(began_, answer_wait_ms);
  }
  const std::int64_t wait_ms = std::max(election_wait_ms_min, election_timeouts * options_.cluster.election_ms);
  return !has_met_other_leader_ && now >= after_ms(began_, wait_ms);
}

bool SecondClusterCheck::has_found_member() const {
  return std::ranges::any_of(founding_.report().told, [this](const auto& each) { return each.second == cluster_; });
}

LeaderWait::LeaderWait(const ClusterOptions& cluster, const storage::Identity& identity, MonoTime now)
    : identity_(identity),
      survey_(cluster, identity),
      ends_(after_ms(now, std::max<std::int64_t>(30'000, 2 * LeaderSurvey::election_timeouts * cluster.election_ms))) {}

// Omits the cluster id, so that the other servers do not mistake this one for their missing member.
storage::Identity LeaderWait::identity() const {
  return without_cluster(identity_);
}

Result<void> LeaderWait::turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) {
  for (const auto& [from, message] : received) {
    survey_.hear(from, message, now);
  }
  outgoing = survey_.ask(now);
  return {};
}

// The server greets with its configured number and a made-up incarnation, so that no member takes it for the original.
CopyWait::CopyWait(const PeerOptions& options, const storage::Identity& copy)
    : options_(options),
      identity_{.cluster_high = copy.cluster_high,
                .cluster_low = copy.cluster_low,
                .node = options.node,
                .incarnation_high = options.random(),
                .incarnation_low = options.random(),
                .starts = 1},
      survey_(options.cluster, identity_) {}

storage::Identity CopyWait::identity() const {
  return without_cluster(identity_);
}

Result<void> CopyWait::turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) {
  for (const auto& [from, message] : received) {
    survey_.hear(from, message, now);
  }
  outgoing = survey_.ask(now);
  const ReportExchange* const exchange = options_.cluster.report_exchange.get();
  const ServerReports reports = exchange != nullptr ? exchange->reports() : ServerReports();
  if (survey_.is_led() || (exchange != nullptr && is_copy_superseded(exchange->own(), reports))) {
    fate_ = CopyFate::set_aside;
  } else if (find_copy_founder(reports) == options_.node) {
    fate_ = CopyFate::starts_cluster;
  }
  return {};
}

}  // namespace quorate::host
