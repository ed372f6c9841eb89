#include "programs/server/service_log.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "replicated_log/formats/feature_level.hpp"
#include "support/net/clock.hpp"
#include "zookeeper/replica/common/lock_hold.hpp"
#include "zookeeper/replica/front/keeper/keeper_tree.hpp"
#include "zookeeper/replica/writes/growth.hpp"

namespace quorate::server {

void ServiceLog::announce() {
  has_announced_ = true;
  const auto took_us =
      static_cast<std::uint64_t>(std::max<std::int64_t>(0, elapsed_us(started_, net::monotonic_now())));
  figures_.log_us = figures_.log_us.value_or(0) + took_us;
  figures_.whole_us = figures_.whole_us.value_or(0) + took_us;
  changes_.begin(replica_.stats(), replica_.tree().quota_excess());
  log_info(fmt::format("serving after {} ms{}", took_us / 1000,
                       config_.cluster.is_alone() ? " [PrepRequestProcessor (sid:0) started]" : ""));
  if (config_.keeper_extensions && replica_.tree().find(replica::keeper_path)) {
    log_warning(
        "keeperExtensions=true, but the tree has its own znode /keeper, so the extensions are not announced to "
        "ClickHouse; delete that znode to announce them");
  }
  warn_of_counters();
  report_feature_level();
  report_lock_hold();
}

void ServiceLog::report_lock_hold() {
  const tree::Session* const hold = replica::find_lock_hold(replica_.tree());
  const bool has_held = std::exchange(holds_locks_, hold != nullptr);
  if (hold != nullptr && !has_held) {
    log_warning(fmt::format(
        "creates of ephemeral znodes wait for {} s, because a write that the recovery has lost may have granted a "
        "lock. If all clients of the old cluster have stopped, an operator can run quorate sessions end 0x{:x}",
        std::max(hold->expiry_ms(), config_.max_session_timeout_ms) / 1000, raw(hold->id)));
  } else if (hold == nullptr && has_held) {
    log_info("creates of ephemeral znodes no longer wait");
  }
}

void ServiceLog::warn_of_counters() {
  const tree::Tree& tree = replica_.tree();
  if (const auto line = counters_.next(tree.high_counters(), tree.high_counter_count(), net::monotonic_now())) {
    log_at(line->level, line->text);
  }
}

void ServiceLog::tick() {
  if (!has_announced_) {
    return;
  }
  if (!config_.migration && !replica_.service().owns_tree() && !std::exchange(has_missed_source_, true)) {
    log_error(
        "the cluster's data is a copy of ZooKeeper's, but this server has no migration.source, so it takes no writes "
        "and cannot follow ZooKeeper as the leader; set migration.source until the switch, or empty all directories");
  }
  warn_of_counters();
  report_feature_level();
  report_lock_hold();
  const replica::ReplicaStats& stats = replica_.stats();
  const raft::Core& core = replica_.core();
  const raft::Member* const self = raft::find_member(core.configuration(), config_.node);
  const bool is_observer = self != nullptr && self->role == raft::MemberRole::learner;
  if (const std::uint64_t sum_us = replica_.node().stats().election_us.sum(); sum_us != elections_us_) {
    election_ms_ = (sum_us - std::exchange(elections_us_, sum_us)) / 1000;
  }
  for (const std::optional<EventLine>& line :
       {changes_.expiries(stats), changes_.quotas(replica_.tree().quota_excess()),
        changes_.memory(stats, replica::used_budget(replica_.tree(), config_.tree_bytes_max.value_or(0)),
                        config_.tree_bytes_max.value_or(0)),
        changes_.log_length(stats, replica_.node().snapshots().log_exceeds_memory()),
        changes_.dispute(replica_.node().stats(), core.configuration()),
        changes_.clock(replica_.node().clock().cluster_time(), net::wall_now()),
        config_.cluster.is_alone()
            ? std::nullopt
            : changes_.leader(core.leader(), config_.node, core.term(), election_ms_, is_observer)}) {
    if (line) {
      log_at(line->level, line->text);
    }
  }
}

void ServiceLog::report_feature_level() {
  const std::uint32_t level = replica_.node().state().feature_level();
  const std::uint32_t before = std::exchange(feature_level_, level);
  if (level > before && before != 0) {
    log_info(fmt::format("the cluster's feature level is now {}", level));
  }
  if (level > before && formats::within_pin(level, config_.pinned_level) < level) {
    log_warning(fmt::format("the cluster is already at feature level {}, which maxFeatureLevel={} cannot lower", level,
                            config_.pinned_level));
  }
}

}  // namespace quorate::server
