#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "replicated_log/raft/core.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// Decides when a leader hands over to a voter with a higher priority.
//
// Leadership cannot go back and forth, because it only ever moves to a strictly higher priority. A preferred server may
// still keep losing it, for a reason that shows only while it leads. So each handover doubles the wait for the next
// one.
class PreferredLeader {
 public:
  // A voter must have been healthy and caught up for `delay_ms` without a break. With 0, the leader stays.
  PreferredLeader(const raft::Core& core, std::int64_t delay_ms) : core_(core), delay_ms_(delay_ms) {}

  // Records whether a follower says that it is ready to lead. One that has not said so in this term is never chosen.
  void note_readiness(NodeId peer, bool is_ready);
  // Call this in every turn. It returns the voter to hand over to now, or 0.
  [[nodiscard]] NodeId choose(MonoTime now);

 private:
  struct Candidate {
    std::optional<MonoTime> healthy_since{};
    Index goal{};  // A recent commit index, which the voter has to reach within an election timeout.
    MonoTime goal_set{};
  };

  void forget_earlier_term();
  void observe(const raft::Progress& peer, Candidate& candidate, MonoTime now) const;
  [[nodiscard]] std::int64_t wait_ms() const { return delay_ms_ << handovers_; }

  const raft::Core& core_;
  const std::int64_t delay_ms_;
  Term term_{};
  std::map<NodeId, Candidate> candidates_;
  unsigned handovers_ = 0;  // How many this server has begun lately.
  MonoTime last_handover_{};
};

}  // namespace quorate::node
