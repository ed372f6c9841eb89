// Where a front depends on a leader: reads that must see the newest state, and clients that must move
// to another server in time when there is none.

#include <algorithm>
#include <utility>

#include "replica/front/front_state.hpp"

namespace quorate::replica {
namespace {

constexpr std::int64_t farewell_interval_ms = 100;  // Between two looks at all connections, while there is no leader.

}  // namespace

bool Front::State::must_be_newest(const Connection& connection, const wire::OpcodeInfo* info) {
  if (info == nullptr || !connection.is_authenticated) {
    return false;  // An error, whatever the state is.
  }
  return info->op_class == wire::OpClass::barrier ||
         (connection.read_level != ReadLevel::session && info->op_class == wire::OpClass::read);
}

// Whether the request that stands first in the input began to arrive before the barrier was asked for that the
// connection has passed: then what is applied includes all that was committed when the client asked.
bool Front::State::is_covered(const Connection& connection) {
  return connection.input_consumed < connection.covered_until;
}

void Front::State::await_barrier(Connection& connection) {
  connection.awaits_barrier = true;
  connection.barrier_since = now;
  connection.covered_until = connection.input_consumed + connection.input.size();
  barriers.join(connection.self, connection.read_level == ReadLevel::lease);
}

void Front::State::barrier_ended(bool has_passed) {
  for (const ConnectionRef ref : barrier_scratch) {
    Connection* connection = find(ref);
    if (connection == nullptr || !connection->awaits_barrier) {
      continue;
    }
    if (has_passed) {
      connection->awaits_barrier = false;
      make_ready(*connection);
    } else {
      barriers.join(ref, connection->read_level == ReadLevel::lease);
    }
  }
  barrier_scratch.clear();
}

// Half of the session's timeout is left to resume it elsewhere.
MonoTime Front::State::patience_ends(const Connection& connection, MonoTime since) const {
  return after_ms(since, std::min(connection.timeout_ms / 2, config.sync_limit_ms));
}

// A slow flush on this server counts against a client only from the moment when it sends a write.
bool Front::State::is_cut_off(const Connection& connection) const {
  if (!leader_contact) {
    return false;
  }
  MonoTime excused = connection.phase == Phase::serving ? flushing_contact : MonoTime{};
  if (!connection.unanswered.empty()) {
    excused = std::min(excused, connection.unanswered[0].received);
  }
  return patience_ends(connection, std::max(*leader_contact, excused)) <= now;
}

void Front::State::let_go_of_cut_off() {
  if (!leader_contact || now < next_farewell) {
    return;
  }
  const MonoTime soonest = after_ms(*leader_contact, std::min(config.min_session_timeout_ms / 2, config.sync_limit_ms));
  if (now < soonest) {
    next_farewell = soonest;
    return;
  }
  next_farewell = after_ms(now, farewell_interval_ms);
  for (const auto& connection : connections) {
    const bool has_session = connection->phase == Phase::serving || connection->phase == Phase::connecting;
    if (has_session && !connection->is_read_only && is_cut_off(*connection)) {
      begin_close(*connection, CloseReason::no_leader);
    }
  }
}

// a disk is full here, and nobody knows of those of the others: whoever goes on trying to write is to try there.
// Who only reads stays. Who comes back, as it is the same everywhere, stays each time twice as long,
// up to a minute.
void Front::State::send_on(Connection& connection, bool may_fit_elsewhere) {
  constexpr std::int64_t patience_us_min = 5'000'000;
  constexpr std::int64_t patience_us_max = 60'000'000;  // There may be room elsewhere by now.
  if (!may_fit_elsewhere || !leader_contact || connection.phase != Phase::serving) {
    connection.refused_since.reset();
    return;
  }
  connection.refused_since = connection.refused_since.value_or(now);
  no_room_since = no_room_since.value_or(now);
  const std::int64_t patience = std::clamp(elapsed_us(*no_room_since, now) / 2, patience_us_min, patience_us_max);
  if (elapsed_us(*connection.refused_since, now) > patience) {
    begin_close(connection, CloseReason::no_leader);
  }
}

// A leader may be there and still confirm nothing: its disk, or its majority, may be gone.
void Front::State::let_go_of_unconfirmed() {
  barriers.for_each([this](ConnectionRef ref) {
    Connection* connection = find(ref);
    if (connection != nullptr && connection->awaits_barrier &&
        patience_ends(*connection, connection->barrier_since) <= now) {
      begin_close(*connection, CloseReason::no_leader);
    }
  });
}

}  // namespace quorate::replica
