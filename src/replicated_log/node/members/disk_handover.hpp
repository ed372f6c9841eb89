#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "replicated_log/raft/core.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// Decides when a leader with a slow disk hands over to a voter with a clearly faster one.
//
// The leader times one entry at a time, which is called a probe. A voter wins the probe if it acknowledges the entry in
// a fraction of the time that the leader's own flush takes. An acknowledgement needs a flush and a round trip, so a
// voter whose disk is as slow as the leader's never wins, and neither does one that is far away. A server may still be
// slow only while it leads, so each handover doubles the wait for the next one.
class DiskHandover {
 public:
  explicit DiskHandover(const raft::Core& core) : core_(core) {}

  // Call this after each output of the core, before its messages are sent. `flush_us` is how long this server's latest
  // flush took.
  void observe(MonoTime now, std::int64_t flush_us);
  // Records whether a follower says that it is ready to lead. One that says nothing counts as ready.
  void note_readiness(NodeId peer, bool is_ready);
  // Call this in every turn. It returns the voter to hand over to now, or 0.
  [[nodiscard]] NodeId choose(MonoTime now);

 private:
  struct Probe {
    Index index{};
    MonoTime began{};
  };
  struct Follower {
    std::optional<std::int64_t> answer_us{};  // How long it took to acknowledge the current probe.
    std::int64_t score = 0;                   // It rises with each probe that the follower wins, and falls otherwise.
    MonoTime scoring_since{};                 // When the score was last 0.
    bool has_won = false;                     // The follower has won the latest probe.
    bool is_ready = true;
  };

  void forget_earlier_term();
  void end_probe(MonoTime now, std::int64_t flush_us);
  void time_reads(MonoTime now);
  [[nodiscard]] bool is_responsive(const raft::Progress& peer, MonoTime now) const;
  [[nodiscard]] bool have_others_a_quorum(MonoTime now) const;
  [[nodiscard]] std::int64_t wait_us() const;

  const raft::Core& core_;
  Term term_{};
  std::map<NodeId, Follower> followers_;
  std::optional<Probe> probe_;
  MonoTime probed_{};        // When the latest probe ended.
  bool has_winner_ = false;  // Some follower has won the latest probe.
  Index last_{};             // The end of the log at the previous observation.
  Index commit_{};
  MonoTime observed_{};
  bool was_reading_ = false;
  // How long entries have waited for their commit while this server was reading from its disk for a lagging voter.
  std::int64_t starved_us_ = 0;
  unsigned handovers_ = 0;  // How many this server has begun lately.
  MonoTime last_handover_{};
  NodeId failed_successor_{};  // The target of the latest handover, until this server has seen it lead.
};

}  // namespace quorate::node
