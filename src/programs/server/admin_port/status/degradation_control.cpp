#include "programs/server/admin_port/status/degradation_control.hpp"

#include <fmt/format.h>
#include <utility>

#include "programs/server/admin_port/status/ensemble_status.hpp"
#include "programs/server/process/logging.hpp"

namespace quorate::server {
namespace {

// A server also loses its service if it hears the leader but cannot keep up. Then the network is not to blame.
std::string_view why_out_of_date(const raft::Core& core, const ClusterConfig& cluster, MonoTime now) {
  const std::int64_t election_us = cluster.election_ms * 1000;
  // The longer wait began first. For example, a leader with a stalled disk steps down, and then also has no leader.
  const std::int64_t silence_us = elapsed_us(core.contact(), now);
  if (silence_us >= election_us && silence_us >= core.flush_wait_us()) {
    return "no contact with a leader";
  }
  const bool waits_for_disk = core.durable_index() < core.commit_index() || core.flush_wait_us() >= election_us;
  return waits_for_disk ? "the log's disk is too slow" : "this server lags behind the leader";
}

}  // namespace

static_assert(admin::DegradationStatus::read_only == std::to_underlying(replica::Degradation::read_only));

void DegradationControl::force(replica::Degradation level) {
  forced_ = level;
  for (const std::unique_ptr<ClientLoop>& loop : clients_.loops().all()) {
    loop->post([&front = loop->front(), level] { front.set_degradation(level); });
  }
}

DegradationControl::Cause DegradationControl::automatic(MonoTime now) const {
  using enum replica::Degradation;
  const bool is_disk_full = log_.space() != node::DiskSpace::enough;
  if (replica_.node().contact().is_removed()) {
    return {drained, "this server was removed from the cluster"};
  }
  if (clients_.loops().is_read_only()) {
    return {read_only, "no leader; serving read-only clients (readonlymode.enabled)"};
  }
  if (!replica_.node().is_serving()) {
    return {drained, is_disk_full ? "the log's disk is full" : "this server has not caught up with the cluster yet"};
  }
  if (is_moving_clients_) {
    return {drained, "the log's disk is full, and other servers accept writes"};
  }
  if (!config_.cluster.is_alone() && !has_service(replica_, config_.cluster, now)) {
    // A server with a full disk may still hear the leader but cannot keep up, so the disk is reported as the cause.
    return {drained, log_.space() == node::DiskSpace::none ? "the log's disk is full"
                                                           : why_out_of_date(replica_.core(), config_.cluster, now)};
  }
  if (is_disk_full) {
    return {read_only, "the log's disk is full"};
  }
  if (replica_.node().stats().disputed_at) {
    return {read_only, "no majority of the servers has the same state"};
  }
  return connection_limit_ != nullptr ? Cause{no_new_sessions, connection_limit_} : Cause{};
}

admin::DegradationStatus DegradationControl::status(MonoTime now) const {
  Cause cause = automatic(now);
  if (forced_ > cause.level) {
    cause = {forced_, "set by an operator"};
  }
  return {.level = std::to_underlying(cause.level),
          .name = describe(cause.level),
          .reason = cause.reason,
          .forced_name = describe(forced_)};
}

void DegradationControl::tick(MonoTime now) {
  connection_limit_ = clients_.limits().exhausted();
  const admin::DegradationStatus current = status(now);
  if (replica_.node().is_serving() && std::exchange(logged_level_, current.level) != current.level) {
    log_info(fmt::format("degradation level is now {}", admin::describe(current)));
  }
}

}  // namespace quorate::server
