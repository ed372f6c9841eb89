#include "zookeeper/client/recipes/locks/holder_deadline.hpp"

#include <algorithm>

namespace quorate::client::recipes {
namespace {

// Uses the timeout that the server last granted, not the requested one (T-23).
std::int64_t sixth_of_timeout_us(const Session& session) {
  return std::max<std::int64_t>(1, session.timeout().count() * 1000 / 6);
}

}  // namespace

void HolderDeadline::start(std::int64_t session_id, MonoTime sent_at) {
  scope_.reset();
  session_id_ = session_id;
  confirmed_ = sent_at;
  unanswered_since_.reset();
  set(deadline_after_sync(scope_.session(), sent_at));
  beat_timer_ = scope_.at(after_us(sent_at, sixth_of_timeout_us(scope_.session())), [this] { beat(); });
  scope_.on_state([this](const zk::StateChange& change) {
    unanswered_since_.reset();
    if (change.state == zk::State::connected) {
      reconnected();
    }
  });
}

DeadlineTimes deadline_after_sync(const Session& session, MonoTime sent_at) {
  const std::int64_t timeout_us = session.timeout().count() * 1000;
  return {.stop_at = after_us(sent_at, timeout_us / 2), .end_at = after_us(sent_at, 2 * timeout_us / 3)};
}

// Timers run before replies are handled, so a reply that was buffered during a process pause cannot extend a deadline
// that has passed (T-20).
void HolderDeadline::set(const DeadlineTimes& times) {
  times_ = times;
  scope_.cancel(stop_timer_);
  stop_timer_ = scope_.at(times.stop_at, [this] {
    scope_.reset();
    if (const auto on_passed = events_.on_passed) {
      on_passed();
    }
  });
}

void HolderDeadline::move_to(const DeadlineTimes& times) {
  if (times != times_) {
    set(times);
    if (events_.on_moved) {
      events_.on_moved(times_);
    }
  }
}

void HolderDeadline::schedule_beat(std::int64_t delay_us) {
  scope_.cancel(beat_timer_);
  beat_timer_ = scope_.at(after_us(scope_.session().now(), delay_us), [this] { beat(); });
}

void HolderDeadline::beat() {
  Session& session = scope_.session();
  if (session.now() >= times_.stop_at) {
    return;
  }
  const std::int64_t sixth_us = sixth_of_timeout_us(session);
  schedule_beat(sixth_us);
  // Switch servers if a sync goes unanswered. A server that is cut off from the leader disconnects its clients only
  // after half the session timeout, which is too late.
  if (unanswered_since_ && elapsed_us(*unanswered_since_, session.now()) >= sixth_us &&
      session.statistics().hosts.size() > 1) {
    session.reconnect("a sync was not answered within a sixth of the session timeout");
  } else {
    send_sync();
  }
  const std::int64_t silent_us = elapsed_us(confirmed_, session.now());
  if (silent_us >= 2 * sixth_us && events_.on_warning) {
    events_.on_warning("the leader has not confirmed the session for " + std::to_string(silent_us / 1000) + " ms; " +
                       std::to_string(elapsed_us(session.now(), times_.stop_at) / 1000) + " ms are left");
  }
}

void HolderDeadline::send_sync() {
  if (!scope_.session().is_connected()) {
    return;  // reconnected() will send the sync.
  }
  unanswered_since_ = unanswered_since_.value_or(scope_.session().now());
  auto on_reply = [this, asked_at = scope_.session().now()](const zk::Result<Synced>& synced) {
    unanswered_since_.reset();
    if (!synced) {
      return;
    }
    // Just after an idle period, such as the wait for the lock, a sync counts from an earlier time (G-2). That lasts
    // for an eighth of the timeout, so the next sync must not wait for a whole beat.
    if (synced->sent_at < asked_at) {
      schedule_beat(sixth_of_timeout_us(scope_.session()) / 4);
    }
    confirmed_ = std::max(confirmed_, synced->sent_at);
    move_to(deadline_after_sync(scope_.session(), confirmed_));
  };
  scope_.sync("/", std::move(on_reply), {.timeout = scope_.session().timeout(), .session_id = session_id_});
}

// The new server may have granted a different timeout. A shorter one applies immediately, and a longer one only after
// the next answered sync.
void HolderDeadline::reconnected() {
  schedule_beat(sixth_of_timeout_us(scope_.session()));
  send_sync();
  if (const DeadlineTimes times = deadline_after_sync(scope_.session(), confirmed_); times.stop_at < times_.stop_at) {
    move_to(times);
  }
}

}  // namespace quorate::client::recipes
