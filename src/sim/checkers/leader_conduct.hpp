#pragma once

// The part of sim/checkers/conduct.hpp that is about leaders and their peers: what flows to whom, who is promoted, who
// is told that it is a member no more, and how leadership ends (R-104, R-3xx to R-7xx).

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "base/ids.hpp"
#include "node/common/pump.hpp"
#include "raft/core.hpp"
#include "sim/checkers/judges.hpp"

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
  // How entries flow to a peer, before a message of it is taken.
  struct Flow {
    raft::ProgressState state{};
    Index next{};
    bool is_open = false;  // Entries may go.
    std::optional<raft::SnapshotId> snapshot = {};
    std::uint64_t offset = 0;
  };
  struct Peer {
    std::optional<MonoTime> answered = {};  // By the ticks, as the core counts.
    Index sent{};                           // The newest entry that went there.
    std::uint64_t sequence = 0;             // Of the newest append that went there,
    std::uint64_t stale = 0;                // and the newest one whose refusal tells nothing any more.
    bool has_refused = false;               // A snapshot, and has said nothing since.
    bool has_told = false;                  // Something new, in this turn;
    bool repeats_itself = false;            // it has answered, and that was all old.
    std::uint64_t part_read = 0;            // The offset of the last part of a snapshot that was read for it.
  };
  // What a lease may rest on: by the configuration of now.
  struct Promise {
    std::optional<MonoTime> answered = {};  // A round, by the ticks.
    bool knows = false;                     // It holds the term's first entry, and so knows whether there are leases.
  };
  // A configuration that it leads by.
  struct Rule {
    raft::LogId id;
    raft::Configuration configuration;
  };

  void violate(const raft::Core& core, const char* rule, std::string_view words) const;
  [[nodiscard]] static const raft::Progress* find(const raft::Core& core, NodeId peer);
  [[nodiscard]] bool answers(const raft::Core& core, NodeId peer, MonoTime at) const;
  void judge_accepted(const raft::Core& core, NodeId from, const raft::AppendReply& reply) const;
  // These tell whether there was anything new in it.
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
  MonoTime decided_{};  // The one before: by that time the leader may have judged what is seen now.
  Flow flow_;
  Index commit_at_output_{};  // The commit index at the previous output, in any role.
  // While it leads.
  Term term_{};
  Index commit_{};  // As of the last turn.
  Rule rule_;
  std::map<NodeId, Peer> peers_;
  std::map<NodeId, Promise> promises_;
  std::map<NodeId, MonoTime> departed_;         // When they were removed.
  std::optional<Index> handed_over_;            // Where its log ended when it began to hand over.
  std::deque<std::pair<MonoTime, Index>> log_;  // Where it ended, at the last ticks.
  bool has_named_successor_ = false;            // In this turn.
};

}  // namespace quorate::sim
