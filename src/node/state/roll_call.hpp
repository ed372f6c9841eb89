#pragma once

#include <map>
#include <vector>

#include "formats/peer/standing.hpp"
#include "raft/common/types.hpp"

namespace quorate::node {

// RollCall decides which logs a server may vote for after its start. A disk can go back in time only
// while its server is down. So until the server has caught up with a leader, it goes by the logs of all voters that
// answer, and not only by its own.
class RollCall {
 public:
  // The connected peers and this server itself. The pointer is null for a peer that has not answered lately.
  using Answers = std::map<NodeId, const formats::Standing*>;

  struct Verdict {
    raft::LogId floor{};
    // If one of the next two fields is set, the server may wait indefinitely.
    std::vector<NodeId> awaited{};  // This server is a copy, and lacks the answers of these voters.
    NodeId holder{};  // Only this voter reaches the floor, but its priority or weight does not let it lead.
  };

  explicit RollCall(std::int64_t election_us) : election_us_(election_us) {}

  // `passed_us` is the time since the previous call.
  [[nodiscard]] Verdict judge(const Answers& answers, bool is_copy, std::int64_t passed_us);
  [[nodiscard]] std::int64_t age_us() const { return age_us_; }

 private:
  struct Voter {
    std::int64_t unanswered_us = 0;  // How long it has been connected without an answer.
    std::int64_t preferred_us = 0;   // How long this voter has answered while some server could have been elected.
  };

  // Returns the position that a candidate must reach because of this voter.
  raft::LogId bound_of(NodeId id, const Answers& answers, bool has_quorum, std::int64_t passed_us);

  std::int64_t election_us_;
  std::int64_t age_us_ = 0;
  std::map<NodeId, Voter> voters_;  // Entries stay, so that a voter cannot reset its timers by reconnecting.
};

}  // namespace quorate::node
