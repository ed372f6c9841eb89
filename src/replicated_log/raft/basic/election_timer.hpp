#pragma once

#include <cstdint>

#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/stickiness.hpp"
#include "support/base/ids.hpp"
#include "support/base/prng.hpp"

namespace quorate::raft {

// Chooses election timeouts.
//
// In basic Raft, each timeout is drawn at random between one and two times Timing::election_us. Usually one server
// then times out first and wins before the others start (Raft paper 5.2). Two extensions change the wait:
// - Priorities. A server with a lower priority waits longer, so that the preferred servers usually lead.
// - Fast failover. If the leader's process is known to be dead, a long wait has no purpose. The timeout then starts at
//   one heartbeat interval, and doubles with each election that fails.
class ElectionTimer {
 public:
  ElectionTimer(State& state, Stickiness& stickiness) : state_(state), stickiness_(stickiness) {}

  void set_random_source(const Prng& prng) { prng_ = prng; }

  // Draws a new timeout, and returns when it ends.
  [[nodiscard]] MonoTime draw_deadline();
  // Call this after State::now has advanced by `passed_us`. It starts a follower's first timeout, and extends a running
  // one if this process was paused.
  void tick(std::int64_t passed_us);

  // This server has heard from the leader of the current term. A follower's timeout starts again.
  void on_leader_heard(NodeId leader);
  // The process of `peer` has ended. If it was the leader, the timeout ends almost at once.
  void on_process_gone(NodeId peer);
  // This server has lost a campaign. If `may_be_too_short` is set, the timeout of a fast failover doubles.
  void on_campaign_lost(bool may_be_too_short);
  void on_campaign_won();
  // Call this on every tick of a leader.
  void tick_leader(bool is_transferring);

 private:
  [[nodiscard]] std::int64_t priority_delay_us(std::int64_t wait_us) const;
  [[nodiscard]] std::int64_t draw_below(std::int64_t bound_us);
  void end_fast_failover();

  PartRef<State> state_;
  PartRef<Stickiness> stickiness_;
  Prng prng_{0};
  unsigned lost_campaigns_ = 0;  // The number of campaigns lost in a row.
  unsigned doublings_ = 0;       // How often the timeout of a fast failover has doubled.
};

}  // namespace quorate::raft
