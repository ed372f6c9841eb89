// What a leader decides by itself: the log's time, who has been silent for too long, what containers are done with.

#include <algorithm>
#include <string>
#include <utility>

#include "base/ensure.hpp"
#include "replica/replica_state.hpp"

namespace quorate::replica {
namespace {

constexpr std::size_t expiry_looks_max = 4096;  // A turn: more would hold the loop for too long.
constexpr std::int64_t touch_report_us_max = 250'000;

}  // namespace

// Silence counts against a client only while it could have been heard. Two things keep it from that for long: the
// process does not run (stopped, or in a turn that never ends), and the log takes nothing in (a disk that stalls), so
// that whoever waits for an answer there, or for a session to be resumed, seems gone.
void Replica::State::allow_for_pauses() {
  if (std::exchange(expiry_restart_due, false)) {
    expiry.restart(now);
    served = now;
  }
  const Index committed = core.commit_index();
  const bool log_stands_still = committed == committed_before &&
                                (committed < core.log().last().index || own.waiting() > 0 || intake.has_waiting());
  committed_before = committed;
  const bool is_pause = elapsed_us(served, now) > SessionExpiry::pause_ms * 1000;
  if (log_stands_still) {
    expiry_waits = expiry_waits || is_pause;
    just_allowed = false;
    return;
  }
  // Never twice in a row: a server that is never in time must still find out who is gone.
  just_allowed = is_pause && !just_allowed;
  if (just_allowed) {
    expiry.leave_out(served, now);
  }
  served = now;
}

// max(wall clock, previous time + monotonic time since): never back, and not frozen by a clock that was once wrong
// (design chapter 3, R-709).
void Replica::State::move_clock(WallTime wall) {
  const WallTime counted{raw(clock_base) + elapsed_us(clock_anchor, now) / 1000};
  if (wall < counted && known_leader == core.self()) {
    log_time = counted;
    return;
  }
  clock_base = wall;
  clock_anchor = now;
  log_time = wall;  // What nobody was given can be taken back.
}

// Peers report whom they heard at most this late: a quarter of the shortest timeout, two ticks, or sooner.
std::int64_t Replica::State::touch_report_us() const {
  return std::min(std::int64_t{config.tick_ms} * 1000 / 2, touch_report_us_max);
}

// A write that nobody waits for, and that falls with this leader's term (design chapter 6).
void Replica::State::decide(wire::CommandKind kind, ByteView body) {
  wire::Command command{.kind = kind, .stream = own.id(), .credentials = {}, .request = body};
  enqueue(command, Origin{});
}

// no session expires while a peer's word of it may be under way.
void Replica::State::propose_expired() {
  const bool is_alone = core.configuration().members.size() == 1;
  const std::int64_t lag_us = is_alone ? 0 : touch_report_us() + config.raft.timing.election_us / 2;
  expired.clear();
  expiry.take_expired(after_us(now, -lag_us), expired, expiry_looks_max);
  std::string decided;
  wire::encode_term(decided, core.term());
  for (const SessionId id : expired) {
    const tree::Session* session = tree.sessions().find(id);
    if (session == nullptr) {
      expiry.remove(id);
      continue;
    }
    if (!has_room(decided.size() + command_overhead_bytes)) {
      expiry.not_closing(id);
      continue;
    }
    // The generation fences it: a resume that the log has before it makes it void.
    wire::Command command{.kind = wire::CommandKind::expire_session,
                          .stream = own.id(),
                          .session = id,
                          .generation = session->generation,
                          .credentials = {},
                          .request = decided};
    enqueue(command, Origin{});
  }
}

// Who does not lead judges nobody: a session that is silent here speaks elsewhere. It only keeps its books tidy.
void Replica::State::overlook_silence() {
  expired.clear();
  expiry.take_expired(now, expired, expiry_looks_max);
  for (const SessionId id : expired) {
    expiry.renew(id, now);
  }
}

void Replica::State::propose_cleaning() {
  const std::size_t allowed = cleaner.allowance(now);
  if (allowed == 0) {
    return;
  }
  expendable.clear();
  const tree::Tree::ExpiryLook look = tree.find_expired(log_time, config.container_never_used_ms, allowed, expendable);
  std::size_t proposed = 0;
  for (const std::string& path : expendable) {
    if (!has_room(path.size() + command_overhead_bytes)) {
      break;
    }
    decide(wire::CommandKind::delete_container, path);
    ++proposed;
  }
  // What found no room is found again when the pass comes round.
  cleaner.proposed(proposed, proposed == expendable.size() ? look.looked : 0, look.listed);
}

// what every member can read may be written from then on. A server that is replaced by an older version at this
// very moment refuses the entry and says so.
void Replica::State::propose_level() {
  if (!has_room(command_overhead_bytes)) {
    return;
  }
  const std::optional<std::uint32_t> wanted = levels.take_proposal(core.term());
  if (wanted) {
    std::string level;
    wire::encode_feature_level(level, *wanted);
    decide(wire::CommandKind::raise_level, level);
  }
}

}  // namespace quorate::replica
