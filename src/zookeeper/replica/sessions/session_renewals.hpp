#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <vector>

#include "zookeeper/replica/sessions/session_expirer.hpp"
#include "zookeeper/replica/sessions/session_logins.hpp"

namespace quorate::replica {

// Renews a session's timeout from any server without a log entry, and learns whether that came in time (W-204). An
// ordinary report of activity proves nothing, because it may be lost, or arrive after the leader has proposed the
// expiry. A client with a connection knows that it has not been silent for that long, but an HTTP request does not.
class SessionRenewals {
 public:
  // Names a request to the leader. Rounds only grow, also across a restart, because they follow the monotonic clock.
  struct Round {
    Term term{};
    std::int64_t number = 0;
  };

  SessionRenewals(const node::Node& node, SessionExpirer& expirer, SessionLogins& logins)
      : core_(node.core()), expirer_(expirer), logins_(logins) {}

  // Asks the leader to restart the timeout of a session, whose client has these credentials.
  [[nodiscard]] Round ask(SessionId session, tree::CredentialsView credentials, MonoTime now);
  // Whether the leader has confirmed that. Call it after a read barrier that was requested after ask(). The barrier
  // shows that no later leader existed yet, and any later one restarts all timeouts.
  [[nodiscard]] bool is_confirmed(SessionId session, Round round) const;

  // Append this turn's messages to `out`: the first on a follower, and the second on the leader.
  void send_questions(NodeId leader, std::vector<formats::PeerEnvelope>& out);
  void send_answers(std::vector<formats::PeerEnvelope>& out);
  // Returns false if the ids of a peer's report are neither a question nor an answer.
  bool receive(std::span<const SessionId> report, MonoTime now);

 private:
  void confirm(SessionId session, Round round);

  const raft::Core& core_;
  SessionExpirer& expirer_;
  SessionLogins& logins_;
  std::int64_t round_ = 0;
  std::set<SessionId> asked_;  // The sessions of `round_`, until it is sent.
  std::map<SessionId, Round> confirmed_;
  std::size_t kept_by_last_sweep_ = 0;
  std::vector<formats::PeerEnvelope> answers_;
};

}  // namespace quorate::replica
