#pragma once

#include <map>
#include <set>
#include <vector>

#include "replicated_log/formats/peer/standing.hpp"
#include "replicated_log/raft/common/types.hpp"

namespace quorate::node {

// RollCall decides which logs a server may vote for after its start. A disk can go back in
// time only while its server is down. So until the server has caught up with a leader, it goes by the logs of all
// servers that answer, and not only by its own. A committed entry stays committed, so a server that has reported one
// counts even after it has fallen silent.
class RollCall {
 public:
  // The connected peers and this server itself. The pointer is null for a peer that has not answered lately.
  using Answers = std::map<NodeId, const formats::Standing*>;

  struct Commit {
    raft::LogId position{};
    NodeId from{};  // The server that has reported it first.
  };

  struct Verdict {
    raft::LogId floor{};
    Commit highest{};  // The highest committed position of all answers since the start.
    // If one of the next two fields is set, the server may wait indefinitely.
    std::vector<NodeId> awaited{};  // This server is a copy, and lacks the answers of these voters.
    // No server that may lead reaches the floor. This one does, but it is an observer, or has no weight or priority.
    NodeId holder{};
    bool is_holder_silent = false;  // No answer reaches the floor any longer. `holder` has reported it earlier.
  };

  explicit RollCall(std::int64_t election_us) : election_us_(election_us) {}

  // `logged` is this server's own configuration, and `passed_us` is the time since the previous call.
  [[nodiscard]] Verdict judge(const Answers& answers, const raft::Configuration& logged, bool is_copy,
                              std::int64_t passed_us);
  [[nodiscard]] std::int64_t age_us() const { return age_us_; }

 private:
  struct Timers {
    std::int64_t unanswered_us = 0;  // How long the member has been connected without an answer.
    std::int64_t preferred_us = 0;   // How long a voter has answered while some server could have been elected.
  };

  // Returns whether this member is silent, and its time to connect and to answer has not run out yet.
  bool waits_for(NodeId id, const Answers& answers, std::int64_t passed_us);
  // Returns the position that a candidate must reach because of one voter.
  raft::LogId bound_of(NodeId id, const Answers& answers, bool has_quorum, std::int64_t passed_us);
  bool waits_for_observers(const Answers& answers, const raft::Configuration& logged, const std::set<NodeId>& voters,
                           std::int64_t passed_us);
  void note_commits(const Answers& answers);

  std::int64_t election_us_;
  std::int64_t age_us_ = 0;
  Commit highest_;
  std::map<NodeId, Timers> timers_;  // Entries stay, so that a member cannot reset its timers by reconnecting.
};

}  // namespace quorate::node
