#pragma once

// SessionExpirer decides when a session expires, and when a container or TTL node is due for deletion. Only the leader
// decides, by proposing a command. Followers report to it which sessions they have heard from.
//
// A session expires only after its client has been silent for a whole timeout during which it could have been heard.
// A new leader therefore restarts every timeout, a pause of the leader or of its log does not count, and expiry waits
// for reports that may still be in transit.

#include <cstdint>
#include <vector>

#include "replicated_log/node/node.hpp"
#include "zookeeper/replica/sessions/containers.hpp"
#include "zookeeper/replica/sessions/ended_sessions.hpp"
#include "zookeeper/replica/sessions/expiry.hpp"
#include "zookeeper/replica/state/state_machine.hpp"
#include "zookeeper/replica/writes/write_queue.hpp"

namespace quorate::replica {

class SessionExpirer {
 public:
  SessionExpirer(const ReplicaConfig& config, const node::Node& node, tree::Tree& tree, WriteQueue& queue);

  // Starts over with the sessions of the tree, each with its full timeout. Call it after installing a snapshot.
  void load_sessions();
  // Call for each applied entry. `is_own` says that this server submitted it.
  void on_applied(const Outcome& outcome, bool is_own);
  // Records and audits a closeSession or an expiry. Call it just before the command takes effect.
  void record_end(const wire::Command& command, bool is_own);
  // Call it whenever the term or the leader has changed.
  void on_new_leader();
  // Gives every session its full timeout on the leader's next tick.
  void restart_timeouts() { must_restart_ = true; }

  // On the leader: the session's client was heard at `at`, here or on a follower.
  void touch(SessionId session, MonoTime at) { expiry_.touch(session, at); }
  // Like touch(), but returns false if it may be too late, because the session is gone or its expiry is in the log.
  [[nodiscard]] bool renew(SessionId session, MonoTime at);
  // On other servers: the session's client was heard, and the next report will say so.
  void queue_touch(SessionId session);
  // Appends a report of the active sessions for the leader to `out`, if a report is due.
  void report_touches(NodeId leader, Term term, std::vector<formats::PeerEnvelope>& out);
  // Reports may have been lost, so the next one repeats every session that was heard within its timeout (I-206).
  void repeat_touches() { expiry_.list_again(clock_.now(), touched_); }

  // Call this on every tick, followed by tick_as_leader() or tick_as_follower(). `interval_us` is the time since the
  // last tick.
  void begin_tick(std::int64_t interval_us);
  // Nothing expires while `may_expire` is false. All timeouts restart when it becomes true again.
  void tick_as_leader(bool may_expire);
  void tick_as_follower();
  // On the leader, returns when a session or container next has to be checked, or `latest` if that is earlier.
  [[nodiscard]] MonoTime next_deadline(MonoTime latest) const;

  // Whether deletions of containers or TTL znodes are in flight. The log time must not jump forward meanwhile. Applying
  // a deletion checks the TTL again, and would count the jump toward the znode's age.
  [[nodiscard]] bool is_deleting() const { return cleaner_.in_flight() > 0; }
  [[nodiscard]] const SessionExpiry& expiry() const { return expiry_; }
  [[nodiscard]] const EndedSessions& ended_sessions() const { return ended_; }

 private:
  void discount_pauses();
  void propose_expiries();
  void propose_container_deletions();
  [[nodiscard]] bool has_unapplied_before_skip() const;
  [[nodiscard]] std::int64_t report_interval_us() const;
  [[nodiscard]] std::int64_t report_delay_us() const;
  [[nodiscard]] bool has_uncommitted() const;

  const ReplicaConfig& config_;
  const raft::Core& core_;
  tree::Tree& tree_;
  const node::LogClock& clock_;
  const node::WriteForwarder& forwarder_;
  WriteQueue& queue_;
  SessionExpiry expiry_;
  ContainerCleaner cleaner_;
  EndedSessions ended_;
  std::vector<SessionId> touched_;  // Active sessions that have not been reported to the leader yet.
  MonoTime reported_at_{};
  bool must_restart_ = false;
  bool is_held_ = false;         // `may_expire` was false in the previous tick_as_leader().
  bool is_deferred_ = false;     // No session expires on this tick.
  bool has_discounted_ = false;  // The previous tick excluded a pause from the timeouts.
  MonoTime responsive_at_{};     // The last tick at which clients could be heard and answered.
  Index previous_commit_{};      // The commit index at the previous tick.
  // The last proposed expiry has been applied once the forwarder's first_unapplied() reaches this sequence number.
  std::uint64_t after_last_expiry_ = 0;
  std::vector<SessionId> due_;  // The sessions that have last timed out.
};

}  // namespace quorate::replica
