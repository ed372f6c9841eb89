#pragma once

// The time until which a holder can be sure that its session lives (G-2, T-04).
//
// A session expires no earlier than its timeout T after the leader last heard of it. An answered ping does not show
// that the leader heard anything (T-22), but an answered sync does. So this sends a sync every T/6, and counts from
// the sending of the last one that was answered: the holder stops at T/2 and has ended at 2T/3. The remaining third is
// for clocks that drift, and for the delay with which a follower reports its sessions to the leader.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "client/scope.hpp"

namespace quorate::client::recipes {

struct DeadlineTimes {
  MonoTime stop_at{};
  MonoTime end_at{};

  friend bool operator==(const DeadlineTimes&, const DeadlineTimes&) = default;
};

class HolderDeadline {
 public:
  // Each may be empty, and may stop this object but not destroy it, except `on_passed`, which may do both.
  struct Events {
    std::function<void(const DeadlineTimes&)> on_moved{};
    std::function<void(const std::string&)> on_warning{};
    std::function<void()> on_passed{};  // Final: nothing follows until the next start().
  };

  HolderDeadline(Session& session, Events events) : events_(std::move(events)), scope_(session) {}

  // `sent_at`: of a sync that was answered in this session.
  void start(std::int64_t session_id, MonoTime sent_at);
  void stop() { scope_.reset(); }
  // The last deadline, also after stop().
  [[nodiscard]] const DeadlineTimes& times() const { return times_; }

 private:
  [[nodiscard]] DeadlineTimes counted_from(MonoTime sent_at) const;
  void set(const DeadlineTimes& times);
  void move_to(const DeadlineTimes& times);
  void schedule_beat();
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
