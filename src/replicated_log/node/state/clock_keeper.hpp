#pragma once

// ClockKeeper decides when the "log time", the timestamp for new entries, is adjusted to the wall clocks.
// Timestamps can never go back, so a leader jumps forwards only if a majority of the voters' clocks has been ahead for
// a while. Otherwise the log time advances with the monotonic clock. Followers take their log time from the leader, so
// that the next leader continues from there, whatever its own wall clock shows.
//
// A process starts without knowing how much time has passed since the last entry. The log time becomes *known* when a
// peer reports it, or when this server leads and has clock readings from a majority. A sole voter trusts its own clock.

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/node/state/log_clock.hpp"
#include "replicated_log/node/state/voter_clocks.hpp"
#include "replicated_log/raft/core.hpp"

namespace quorate::node {

class ClockKeeper {
 public:
  static constexpr std::int64_t reading_interval_ms = 1000;
  // How long the wall clocks must stay ahead before the log time jumps to them. The first applies to a majority of
  // several voters, the second to a sole voter.
  static constexpr std::int64_t majority_patience_ms = 2000;
  static constexpr std::int64_t alone_patience_ms = 600'000;

  // `shift_ms` returns the log time minus the cluster time, which is the time that clients see.
  ClockKeeper(const raft::Core& core, std::function<std::int64_t()> shift_ms);

  // Takes the system's two clocks, and returns the microseconds since the previous call. `now` must be read after
  // `wall`, and after every message that the node has received.
  std::int64_t tick(MonoTime now, WallTime wall);
  // Compares the log time with the voters' wall clocks, and adjusts it. Call this only on a leader that has applied an
  // entry of its term, so that all earlier time corrections have been applied. Unless `may_skip` is set, the log time
  // does not jump to follow a clock step.
  void check_as_leader(bool may_skip);
  // Call it whenever the term or the leader has changed.
  void on_new_leader();
  // Whether a leader's proposals must wait, because it does not know the time yet.
  [[nodiscard]] bool blocks_proposals() const { return !is_known_ && !has_given_up_waiting_; }

  // Queues a peer's clock reading. The next tick() processes it, because only then is the monotonic time up to date.
  void receive(NodeId from, formats::ClockReading reading);
  // Makes the next report() send a reading.
  void report_soon() { next_report_ = {}; }
  // Sends this server's reading to the other members, if one is due.
  void report(std::vector<formats::PeerEnvelope>& out);

  [[nodiscard]] const LogClock& log_clock() const { return clock_; }
  [[nodiscard]] MonoTime now() const { return clock_.now(); }
  // Returns the timestamp for a new entry. Until knows_time() is true, the result may be too early but not too late, so
  // nothing expires prematurely.
  [[nodiscard]] WallTime log_time() const { return clock_.log_time(); }
  [[nodiscard]] bool knows_time() const { return is_known_; }
  // The best estimate of the time that clients would see on a new entry.
  [[nodiscard]] WallTime cluster_time() const;
  // The time that a majority of the voters' clocks shows. Empty if too few clocks can be read, or if they disagree.
  [[nodiscard]] std::optional<WallTime> agreed_time() const;
  // How far the cluster time is ahead of agreed_time(); negative if it is behind. A difference within the tolerance is
  // reported as 0.
  [[nodiscard]] std::optional<std::int64_t> error_ms() const;

 private:
  [[nodiscard]] std::optional<VoterClocks::Majority> read_clocks(std::int64_t age_ms_max) const;
  [[nodiscard]] std::int64_t lead_ms(const VoterClocks::Majority& clocks) const;
  void take_readings();
  void follow_log();
  void learn_time(const VoterClocks::Majority& clocks);
  [[nodiscard]] bool has_lasted(const VoterClocks::Majority& clocks);

  const raft::Core& core_;
  std::function<std::int64_t()> shift_ms_;
  LogClock clock_;
  VoterClocks clocks_;
  WallTime wall_{};                                                 // This server's wall clock at the last tick.
  std::vector<std::pair<NodeId, formats::ClockReading>> received_;  // Each peer's latest reading since the last tick.
  MonoTime next_report_{};
  bool is_known_ = false;
  std::optional<MonoTime> waiting_since_;  // Since when this server has led without knowing the time.
  // Whether this leader has stopped waiting for a majority's clock readings. It then proposes entries anyway, whose
  // timestamps may be too early.
  bool has_given_up_waiting_ = false;
  // Whether the wall clocks were behind the log time at startup, and have not caught up since.
  bool started_behind_ = false;
  bool is_slowed_ = false;
  std::optional<MonoTime> ahead_since_;  // Since when the clocks have stayed ahead of the log time.
};

}  // namespace quorate::node
