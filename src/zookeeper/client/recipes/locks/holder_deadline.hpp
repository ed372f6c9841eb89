#pragma once

// The time until which a lock holder can be sure that its session is alive (G-2, T-04).
//
// A session with timeout T expires no earlier than T after the leader last heard from it. An answered ping does not
// prove that the leader heard anything (T-22), but an answered sync does. This class therefore sends a sync every T/6,
// and counts from the moment when the last answered one was sent. The holder must begin to stop at T/2 and must have
// finished by 2T/3. The remaining third allows for clock drift, and for the delay with which a follower reports its
// sessions to the leader.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "zookeeper/client/scope.hpp"

namespace quorate::client::recipes {

struct DeadlineTimes {
  MonoTime stop_at{};
  MonoTime end_at{};

  friend bool operator==(const DeadlineTimes&, const DeadlineTimes&) = default;
};

// The deadline that follows from an answered sync of `session`.
[[nodiscard]] DeadlineTimes deadline_after_sync(const Session& session, MonoTime sent_at);

class HolderDeadline {
 public:
  // Each callback may be empty, and may call stop(). Only `on_passed` may destroy this object.
  struct Events {
    std::function<void(const DeadlineTimes&)> on_moved{};
    std::function<void(const std::string&)> on_warning{};
    std::function<void()> on_passed{};  // The deadline has passed. No further callback runs until the next start().
  };

  HolderDeadline(Session& session, Events events) : events_(std::move(events)), scope_(session) {}

  // `sent_at` is the send time of a sync that was answered in this session.
  void start(std::int64_t session_id, MonoTime sent_at);
  void stop() { scope_.reset(); }
  // The last deadline, also after stop().
  [[nodiscard]] const DeadlineTimes& times() const { return times_; }

 private:
  void set(const DeadlineTimes& times);
  void move_to(const DeadlineTimes& times);
  void schedule_beat(std::int64_t delay_us);
  void beat();
  void send_sync();
  void reconnected();

  Events events_;
  std::int64_t session_id_ = 0;
  MonoTime confirmed_{};                      // When the last answered sync was sent.
  std::optional<MonoTime> unanswered_since_;  // When the oldest unanswered sync of this connection was sent.
  DeadlineTimes times_;
  Handle stop_timer_{};
  Handle beat_timer_{};
  Scope scope_;
};

}  // namespace quorate::client::recipes
