#pragma once

// The part of Conduct (conduct.hpp) that checks leaders. It covers replication, promotions, the notification of removed
// members, and the end of a leadership (R-104, R-3xx to R-7xx).

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "replicated_log/node/common/pump.hpp"
#include "replicated_log/raft/core.hpp"
#include "simulation/sim/checkers/judges.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

class LeaderConduct {
 public:
  explicit LeaderConduct(Judges& judges) : judges_(&judges) {}

  void ticks(const raft::Core& core, MonoTime now);
  void hears(const raft::Core& core, NodeId from, MonoTime now);
  void has_heard(const raft::Core& core, NodeId from, const raft::Message& message);
  void learns_of_death(const raft::Core& core, NodeId peer);
  void obeys(const raft::Core& core, const node::Output& output);
  void says(const raft::Core& core, NodeId to, const raft::Message& message);
  void rests(const raft::Core& core, MonoTime now);

 private:
  // The state of replication to a peer, saved before the core handles a message from that peer.
  struct Flow {
    raft::ProgressState state{};
    Index next{};
    bool is_open = false;  // The send window allows more entries.
    std::optional<raft::SnapshotId> snapshot = {};
    std::uint64_t offset = 0;
  };
  struct Peer {
    std::optional<MonoTime> answered = {};  // When the peer last replied.
    Index sent{};                           // The newest entry sent to the peer.
    std::uint64_t sequence = 0;             // The sequence number of the newest append sent to the peer.
    std::uint64_t stale = 0;                // Rejections up to this sequence number are stale.
    bool has_refused = false;               // The peer's latest reply refused a snapshot.
    bool has_told = false;                  // The peer has sent new information in this turn of the event loop.
    bool repeats_itself = false;            // The peer replied in this turn, but only with old information.
    std::uint64_t part_read = 0;            // The offset of the last snapshot chunk that was read for the peer.
  };
  // One peer's support for the leader's lease. It is reset when the configuration changes.
  struct Promise {
    std::optional<MonoTime> answered = {};  // When the peer last replied to a heartbeat.
    bool knows = false;  // The peer has the term's first entry, and so knows that the leader uses leases.
  };
  // The leader's configuration, and the id of its log entry.
  struct Rule {
    raft::LogId id;
    raft::Configuration configuration;
  };

  void violate(const raft::Core& core, const char* rule, std::string_view words) const;
  [[nodiscard]] static const raft::Progress* find(const raft::Core& core, NodeId peer);
  [[nodiscard]] bool answers(const raft::Core& core, NodeId peer, MonoTime at) const;
  void judge_accepted(const raft::Core& core, NodeId from, const raft::AppendReply& reply) const;
  // These return whether the reply had any new information.
  bool judge_refused(const raft::Core& core, NodeId from, const raft::AppendReply& reply);
  bool note_snapshot(NodeId from, const raft::SnapshotReply& reply);
  void judge_flow(const raft::Core& core, const raft::Progress& progress);
  void judge_handover(const raft::Core& core);
  void judge_rule(const raft::Core& core);
  void judge_promotion(const raft::Core& core, const raft::Progress& progress) const;
  void judge_departed(const raft::Core& core) const;
  void judge_departure(const raft::Core& core);
  void judge_lease(const raft::Core& core, const raft::Leader& leader, MonoTime now);
  void begin_reign(const raft::Core& core);

  Judges* judges_;
  MonoTime heard_{};  // When the current message arrived.
  MonoTime tick_{};
  // The time of the previous tick, which is the earliest time at which the leader can have made the decisions that are
  // now being checked.
  MonoTime decided_{};
  Flow flow_;
  Index commit_at_output_{};  // The commit index at the previous output, in any role.
  // The following fields are valid while the server leads.
  Term term_{};
  Index commit_{};  // The commit index after the previous turn.
  Rule rule_;
  std::map<NodeId, Peer> peers_;
  std::map<NodeId, Promise> promises_;
  std::map<NodeId, MonoTime> departed_;  // The removed members, with the times of their removal.
  std::optional<Index> handed_over_;     // The last log index when the leadership transfer began.
  // Recent samples of the last log index, taken at each tick while a membership change is in progress.
  std::deque<std::pair<MonoTime, Index>> log_;
  bool has_named_successor_ = false;  // The server has sent a TimeoutNow in this turn.
};

}  // namespace quorate::sim
