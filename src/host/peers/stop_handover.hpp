#pragma once

// StopHandover makes a leader transfer its leadership before it stops, so that writes pause for a moment and not for
// an election.

#include <cstdint>
#include <optional>
#include <variant>

#include "base/ids.hpp"
#include "host/peers/peer_service.hpp"
#include "raft/core.hpp"

namespace quorate::host {

class StopHandover {
 public:
  explicit StopHandover(std::int64_t election_ms) : patience_ms_(election_timeouts_max * election_ms) {}

  // Call this in every turn of a member that has been asked to stop. It returns true while the stop has to wait.
  // `transfer(successor)` starts a transfer and returns whether the core accepted it.
  template <typename Transfer>
  [[nodiscard]] bool must_wait(const raft::Core& core, const PeerService& peers, MonoTime now, Transfer transfer) {
    const bool is_leader = std::holds_alternative<raft::Leader>(core.role_state());
    const NodeId successor = is_leader ? peers.successor(last_successor_) : NodeId{};
    if (successor == NodeId{}) {
      return false;
    }
    const MonoTime deadline = deadline_.value_or(after_ms(now, patience_ms_));
    deadline_ = deadline;
    // If a transfer fails, for example because the successor's disk is full, another follower is tried.
    if (!core.transfer() && transfer(successor)) {
      last_successor_ = successor;
    }
    return now < deadline;
  }

 private:
  static constexpr std::int64_t election_timeouts_max = 3;

  std::int64_t patience_ms_;
  std::optional<MonoTime> deadline_;
  NodeId last_successor_{};
};

}  // namespace quorate::host
