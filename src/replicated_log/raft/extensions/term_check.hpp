#pragma once

#include <cstdint>
#include <optional>

#include "replicated_log/raft/common/outbox.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/doubt.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// Lets a follower confirm a read in one round trip.
//
// With ReadIndex alone, the follower asks the leader, and the leader then asks a quorum whether it still leads. But the
// follower can ask that quorum itself, at the same time. If a quorum is still in the leader's term after the read has
// arrived, no other leader had been elected by then. docs/internals/spec/quorums.md has the argument.
class TermCheck {
 public:
  // The answers to one query.
  struct Tally {
    std::optional<LogId> configuration{};  // It is unset if this server does not count answers.
    unsigned voters = 0;                   // A subset as in VoterSet. The leader is in it from the start.
    bool has_quorum = false;
    std::optional<TermAnswer> of_leader{};
  };

  TermCheck(State& state, Outbox& outbox, Doubt& doubt) : state_(state), outbox_(outbox), doubt_(doubt) {}

  // ---- On the follower that has the read.

  // Sends the queries, or a ReadRequest if Config::has_term_check is off.
  [[nodiscard]] Tally ask(std::uint64_t attempt);
  void count(Tally& tally, NodeId from, const TermAnswer& answer) const;
  // Returns the read's index once it is confirmed, and known to be committed.
  [[nodiscard]] std::optional<Index> result(const Tally& tally) const;

  // ---- On the servers that are asked.

  void answer_as_voter(NodeId from, const TermQuery& query);
  // `index` is the read index. Returns whether the follower needs no other answer.
  bool answer_as_leader(NodeId from, const TermQuery& query, Index index);

 private:
  [[nodiscard]] bool could_vote() const;

  PartRef<State> state_;
  PartRef<Outbox> outbox_;
  PartRef<Doubt> doubt_;
};

}  // namespace quorate::raft
