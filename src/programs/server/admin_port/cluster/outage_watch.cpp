#include "programs/server/admin_port/cluster/outage_watch.hpp"

#include <algorithm>
#include <utility>

#include "support/net/clock.hpp"
#include "zookeeper/replica/sessions/ended_sessions.hpp"
#include "zookeeper/replica/sessions/session_expirer.hpp"

namespace quorate::server {

OutageWatch::OutageWatch(const Config& config, const replica::Replica& replica, const host::LogWriter& log,
                         const DegradationControl& degradation)
    : config_(config),
      replica_(replica),
      log_(log),
      degradation_(degradation),
      history_(config.node, net::monotonic_now()) {}

void OutageWatch::turn(const host::PeerService* peers, MonoTime now) {
  constexpr std::int64_t look_interval_ms = 50;
  history_.keep_time(now);
  // During an outage, check on every call, so that it is not merged with one that follows shortly after.
  if (now < next_look_ && !history_.is_out()) {
    return;
  }
  next_look_ = after_ms(now, look_interval_ms);
  for (const replica::EndedSession* newest : replica_.expirer().ended_sessions().newest(1, /*with_closed=*/false)) {
    history_.note_ends(newest->zxid, now);
  }
  look_at_self(now);
  if (peers != nullptr) {
    look_at_others(*peers, now);
  }
}

void OutageWatch::look_at_others(const host::PeerService& peers, MonoTime now) {
  const auto& members = replica_.core().configuration().members;
  for (const NodeId former : others_) {
    if (std::ranges::count(members, former, &raft::Member::id) == 0) {
      history_.note_outage(former, admin::OutageCause::removed, now);
    }
  }
  others_.clear();
  for (const raft::Member& member : members) {
    if (member.id != config_.node) {
      others_.push_back(member.id);
      if (peers.port().is_connected(member.id)) {
        history_.note_service(member.id, now);
      } else {
        history_.note_outage(member.id, admin::OutageCause::unreachable, now);
      }
    }
  }
}

void OutageWatch::look_at_self(MonoTime now) {
  using enum admin::OutageCause;
  // A stall counts as an outage once it would disconnect the clients with the shortest timeout, or make the
  // server report that it is not ready.
  const std::int64_t patience_us =
      1000 * std::clamp(std::min<std::int64_t>(config_.min_session_timeout_ms / 2, config_.cluster.leader_silence_ms),
                        config_.cluster.silence_ms_min(), 2 * config_.cluster.election_ms);
  const raft::Core& core = replica_.core();
  const bool is_alone = config_.cluster.is_alone();
  const std::int64_t silence_us = is_alone ? 0 : elapsed_us(core.contact(), now);
  const std::int64_t unconfirmed_us = is_alone ? 0 : elapsed_us(replica_.node().contact().last_contact(), now);
  const std::int64_t flush_us = core.flush_wait_us();
  const admin::DegradationStatus degradation = degradation_.status(now);
  const auto note = [&](admin::OutageCause cause, std::int64_t for_us) {
    history_.note_outage(config_.node, cause, after_us(now, -for_us));
  };
  if (replica_.node().contact().is_removed()) {
    note(removed, 0);
  } else if (log_.space() != node::DiskSpace::enough) {
    note(full_disk, 0);
  } else if (flush_us > patience_us || (unconfirmed_us > patience_us && flush_us > patience_us / 2)) {
    // This is checked before no_leader, because a leader whose disk has stalled steps down.
    note(stalled_disk, flush_us);
  } else if (unconfirmed_us > patience_us || !replica_.node().is_serving()) {
    note(silence_us > patience_us / 2 ? no_leader : unconfirmed, std::min(unconfirmed_us, 2 * patience_us));
  } else if (degradation.forced_name == describe(replica::Degradation::drained)) {
    note(drained, 0);
  } else if (degradation.level == std::to_underlying(replica::Degradation::no_new_sessions) &&
             degradation.forced_name != degradation.name) {
    note(no_connections, 0);
  } else {
    history_.note_service(config_.node, now);
  }
}

}  // namespace quorate::server
