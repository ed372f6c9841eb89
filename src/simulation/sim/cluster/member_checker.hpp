#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "replicated_log/host/peers/peer_types.hpp"
#include "replicated_log/node/node.hpp"
#include "simulation/sim/checkers/conduct.hpp"
#include "simulation/sim/cluster/surroundings.hpp"
#include "simulation/sim/cluster/transport.hpp"
#include "simulation/sim/kernel/clock.hpp"

namespace quorate::sim {

// Observes the host::Member of one process. It passes the node's inputs and outputs to the trace and to the other
// checkers. It also checks the rules that depend on the machine's clock and links.
class MemberChecker {
 public:
  // These belong to the machine or the process, and outlive the checker.
  struct Subject {
    const node::Node& node;
    const Transport& transport;
    const Clock& clock;
    const MonoTime& paused_until;
    Conduct& conduct;
    Counters& counters;
  };

  MemberChecker(const Surroundings& around, const Subject& subject);

  // See host::MemberObserver.
  void before_link_event(const host::LinkEvent& event);
  void before_message(NodeId from, const formats::PeerMessage& message, MonoTime now);
  void after_message(const Result<void>& taken);
  void before_tick(MonoTime now);
  void after_output(const node::Output& output);
  void after_flush(raft::PersistToken token);
  void after_turn(MonoTime now);
  // The member has asked to sleep until `until`, by its own clock.
  void before_wait(MonoTime now, MonoTime until) const;

  // Returns the true simulated time of the node's last tick.
  [[nodiscard]] MonoTime ticked_at() const { return ticked_at_; }

 private:
  void check_sender(NodeId from, const raft::Message& message);
  void note_staged(const node::Output& output);
  void note_role();
  void check_held_writes();
  void check_undelivered() const;
  void check_quorum_contact() const;
  void check_leader_progress();
  // Returns whether to enforce `rule`, which gives the server `limit_us` to act. The rule is excused if the server was
  // paused within that time, or if its clock has stopped.
  [[nodiscard]] bool checks_deadline(RuleId rule, std::int64_t limit_us) const;
  [[nodiscard]] bool has_passed(MonoTime since, std::int64_t microseconds) const;
  void violate(const char* rule, std::string_view what) const;

  Surroundings around_;
  Subject subject_;
  std::optional<MonoTime> holds_writes_since_;  // By the clock of the server.
  const raft::Core& core_ = subject_.node.core();
  const NodeId id_ = core_.self();

  // These are true simulated times, not readings of the machine's clock.
  MonoTime ticked_at_{};
  MonoTime led_since_{};
  MonoTime served_at_{};   // When the server last had no leadership transfer in progress.
  MonoTime written_at_{};  // When the disk last made progress, or had nothing to write.
  std::array<MonoTime, Network::servers_max> heard_at_{};

  std::optional<MonoTime> last_tick_;  // The time of the last tick, on the machine's clock.
  bool is_raft_message_ = false;       // The message that the node is handling is a Raft message.
  bool has_lost_link_ = false;         // A link was lost in this turn.
  Index durable_{};
  raft::Role role_ = core_.role();
  Term term_{};
  Index commit_{};
  bool has_full_window_ = false;
};

}  // namespace quorate::sim
