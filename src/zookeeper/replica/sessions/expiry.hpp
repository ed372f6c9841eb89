#pragma once

// Tracks when sessions expire (protocol 8.2, R-716). Deadlines use the leader's monotonic clock, and are grouped in
// buckets of one tickTime. They are not replicated, so a new leader gives every session its full timeout.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

#include "support/base/ids.hpp"

namespace quorate::replica {

class SessionExpiry {
 public:
  // If the event loop or the log stalls for longer than this, the stall does not count toward session timeouts. An idle
  // loop sleeps for less than this, so idleness is not mistaken for a stall.
  static constexpr std::int64_t pause_ms = 1000;
  // Fronts report session activity in batches. Expiry is delayed by this much, so that no report can still be in
  // transit.
  static constexpr std::int64_t report_lag_ms = 100;

  explicit SessionExpiry(std::int32_t tick_ms);

  // Adds a new session, or sets the timeout of a resumed one. It counts as active at `at`.
  void set(SessionId session, std::int32_t timeout_ms, MonoTime at);
  void remove(SessionId session);
  // Records activity in O(1). Ignores unknown sessions, and times before the last recorded activity.
  void touch(SessionId session, MonoTime at);
  // Used on followers, which report activity to the leader. Marks the session as active at `now`. Returns true if this
  // is its first activity since `last_report`, in which case the caller adds it to the next report.
  [[nodiscard]] bool is_new_in_report(SessionId session, MonoTime last_report, MonoTime now);
  // Replaces `into` with the sessions that were reported within their timeout, sorted by id. Use it when reports may
  // have been lost. It visits all sessions.
  void list_again(MonoTime now, std::vector<SessionId>& into);
  // Cancels the expiry of a session that take_expired() returned, and restarts its timeout at `at`.
  void renew(SessionId session, MonoTime at);
  // Restarts the timeout of every session at `at`. A new leader calls this.
  void restart(MonoTime at);

  // Extends all session timeouts by a period in which the server was stalled. A session gets at most one extension
  // between two signs of activity. Otherwise a dead client's session would never expire on a server that stalls
  // repeatedly. The cost is linear in the number of sessions.
  void leave_out(MonoTime from, MonoTime until);

  // Appends the sessions that have timed out, and marks them as closing, so that they are not returned again. To keep
  // the call short, it examines at most `looks_max` sessions, and the next call continues.
  void take_expired(MonoTime now, std::vector<SessionId>& into, std::size_t looks_max = SIZE_MAX);
  // Returns when take_expired() next has a session to examine, or nothing if there is none.
  [[nodiscard]] std::optional<MonoTime> next_due() const;
  // Lets take_expired() return the session again. Call it if the expiry could not be proposed, or had no effect because
  // the session had moved.
  void not_closing(SessionId session);

  // Returns the time from which the session's timeout runs. That is no earlier than its last activity.
  [[nodiscard]] std::optional<MonoTime> heard(SessionId session) const;
  [[nodiscard]] std::size_t size() const { return sessions_.size(); }
  // Visits the buckets in time order, each with its sessions sorted by id, for the `dump` command. It covers at most
  // `sessions_max` arbitrary sessions.
  void for_each_bucket(const std::function<void(MonoTime expires, const std::vector<SessionId>&)>& visit,
                       std::size_t sessions_max = SIZE_MAX) const;

 private:
  struct Lease {
    MonoTime touched{};
    MonoTime listed{};  // When the session was last marked for a report to the leader.
    std::int32_t timeout_ms = 0;
    // The bucket in which the session is checked next. Its entries in other buckets are stale.
    std::int64_t bucket = 0;
    bool closing = false;
    bool is_excused = false;  // leave_out() has extended the timeout since the last activity.
  };

  [[nodiscard]] std::int64_t bucket_of(const Lease& lease) const;
  void look_at(SessionId session, std::int64_t bucket, std::int64_t due, std::vector<SessionId>& into);
  void schedule(SessionId session, Lease& lease, std::int64_t bucket);

  std::int64_t tick_us_;
  // The timeout state of each session. No decision may depend on this map's iteration order.
  std::unordered_map<SessionId, Lease> sessions_;
  // The sessions to check at each tick. To stay cheap, touch() does not update this map. An active session is moved to
  // a later bucket only when its old bucket is due.
  std::map<std::int64_t, std::vector<SessionId>> buckets_;
};

}  // namespace quorate::replica
