#include "zookeeper/replica/front/requests/read_barriers.hpp"

#include <algorithm>
#include <utility>

namespace quorate::replica {

bool ReadBarriers::is_needed(const Connection& connection, const wire::OpcodeInfo* info) {
  if (info == nullptr || !connection.auth.is_authenticated) {
    return false;  // The request will fail regardless of the tree's state, so it needs no barrier.
  }
  return info->op_class == wire::OpClass::barrier ||
         (connection.barrier.level != ReadLevel::session && info->op_class == wire::OpClass::read);
}

bool ReadBarriers::pass_or_wait(Connection& connection, std::uint64_t offset) {
  if (offset < connection.barrier.covered_until) {
    return true;
  }
  if (std::exchange(connection.barrier.is_waiting, true)) {
    return false;  // If the pending barrier does not cover this request, the connection will join another one.
  }
  connection.barrier.waiting_since = clock_.now();
  connection.barrier.requested_until = connection.receiving.consumed + connection.input.size();
  barriers_.join(connection.self, connection.barrier.level == ReadLevel::lease);
  return false;
}

void ReadBarriers::on_passed(std::uint64_t id) {
  barriers_.pass(id, released_);
  for (const ConnectionRef ref : released_) {
    Connection* connection = table_.find(ref);
    if (connection != nullptr && std::exchange(connection->barrier.is_waiting, false)) {
      connection->barrier.covered_until = connection->barrier.requested_until;
      table_.make_ready(*connection);
    }
  }
  released_.clear();
}

void ReadBarriers::on_refused(std::uint64_t id) {
  barriers_.refuse(id, released_);
  for (const ConnectionRef ref : released_) {
    if (const Connection* connection = table_.find(ref); connection != nullptr && connection->barrier.is_waiting) {
      barriers_.join(ref, connection->barrier.level == ReadLevel::lease);
    }
  }
  released_.clear();
}

void ReadBarriers::set_leader_contact(MonoTime at) {
  if (leader_contact_ && at < *leader_contact_) {
    // The contact time goes back when this server drops out of the cluster, so check at once.
    next_check_ = MonoTime{};
  }
  leader_contact_ = at;
}

MonoTime ReadBarriers::deadline(MonoTime since, std::int32_t session_timeout_ms) const {
  const std::int64_t patience_ms = std::min(session_timeout_ms / 2, config_.sync_limit_ms);
  return after_ms(since, std::max(patience_ms, config_.silence_ms_min));
}

MonoTime ReadBarriers::read_only_from(MonoTime since) const {
  return std::max(deadline(since, config_.min_session_timeout_ms), after_ms(since, config_.election_ms_max));
}

bool ReadBarriers::is_cut_off(const Connection& connection) const {
  return leader_contact_ && deadline(*leader_contact_, connection.session.timeout_ms) <= clock_.now();
}

// The time without a leader is counted from awake_since() at the earliest, so that a server that has just started or
// was stalled can look for a leader before it turns read-only.
bool ReadBarriers::is_read_only() const {
  return config_.serves_read_only && is_tree_complete_ && leader_contact_ &&
         read_only_from(std::max(*leader_contact_, clock_.awake_since())) <= clock_.now();
}

void ReadBarriers::close_cut_off() {
  constexpr std::int64_t check_interval_ms = 100;
  if (!leader_contact_ || clock_.now() < next_check_) {
    return;
  }
  next_check_ = deadline(*leader_contact_, config_.min_session_timeout_ms);  // No client is cut off before that.
  if (clock_.now() < next_check_) {
    return;
  }
  next_check_ = after_ms(clock_.now(), check_interval_ms);
  for (const auto& connection : table_.slots()) {
    if (connection->is_client() && !connection->session.is_read_only && is_cut_off(*connection)) {
      closer_.close(*connection, CloseReason::no_leader);
    }
  }
}

MonoTime ReadBarriers::next_check(MonoTime latest) const {
  return leader_contact_ && !table_.slots().empty() ? std::min(latest, next_check_) : latest;
}

void ReadBarriers::tick() {
  const MonoTime now = clock_.now();
  // Disconnect the clients whose barrier is overdue. That can happen even with a reachable leader, if the leader has
  // lost its disk or its majority.
  barriers_.for_each([this, now](ConnectionRef ref) {
    Connection* waiter = table_.find(ref);
    if (waiter != nullptr && waiter->barrier.is_waiting &&
        deadline(waiter->barrier.waiting_since, waiter->session.timeout_ms) <= now) {
      closer_.close(*waiter, CloseReason::no_leader);
    }
  });
  if (!config_.serves_read_only && !is_read_only_forced_) {
    return;
  }
  // is_read_only() is not used here, because it turns false after a stall of this server even if no leader is back.
  const bool has_leader = !is_read_only_forced_ && (!leader_contact_ || now < read_only_from(*leader_contact_));
  for (const auto& connection : table_.slots()) {
    if (connection->session.is_read_only && connection->is_serving() &&
        (has_leader || after_ms(connection->queued.touched, connection->session.timeout_ms) < now)) {
      closer_.close(*connection, has_leader ? CloseReason::leader_is_back : CloseReason::session_expired);
    }
  }
}

// A client whose writes keep being refused is disconnected, so that it tries another server, which may have disk space.
// Clients that only read stay connected. Moving does not help if all disks are full, so the delay before a disconnect
// grows the longer the shortage lasts.
void ReadBarriers::on_write_refused(Connection& connection, Refusal refusal) {
  constexpr std::int64_t wait_us_min = 5'000'000;
  constexpr std::int64_t wait_us_max = 60'000'000;
  std::optional<MonoTime>& refused_since = connection.barrier.refused_since;
  if (refusal != Refusal::disk_low || !leader_contact_ || !connection.is_serving()) {
    refused_since.reset();
    return;
  }
  const MonoTime now = clock_.now();
  refused_since = refused_since.value_or(now);
  disk_low_since_ = disk_low_since_.value_or(now);
  if (elapsed_us(*refused_since, now) > std::clamp(elapsed_us(*disk_low_since_, now) / 2, wait_us_min, wait_us_max)) {
    closer_.close(connection, CloseReason::no_leader);
  }
}

}  // namespace quorate::replica
