#pragma once

// Checks, in every state of the search, the invariants that span several servers (I-1xx in
// docs/internals/spec/raft-and-faults.md). Some checks need past events, such as earlier votes. The struct Memory
// records those, and is part of the search state.

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "simulation/sim/search/code.hpp"
#include "simulation/sim/search/server.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim::search {

struct Vote {
  NodeId voter{};
  Term term{};
  NodeId candidate{};

  friend auto operator<=>(const Vote&, const Vote&) = default;
};

struct Committed {
  Mark mark;
  Term in{};      // The term of the leader that committed it.
  Voters voters;  // The voters whose quorum committed it.
};

struct Memory {
  std::vector<std::pair<Term, NodeId>> leaders;  // The leader of each term. This list and `votes` are sorted.
  std::vector<Vote> votes;                       // All votes that were sent, including a candidate's vote for itself.
  std::vector<Committed> committed;              // All committed entries, in log order.
  Voters configuration;                          // The newest committed configuration.

  [[nodiscard]] std::string code() const;
};

// Returns the vote in a granted VoteReply, or the candidate's own vote for a VoteRequest. Pre-votes do not count.
[[nodiscard]] std::optional<Vote> shown_vote(const Packet& packet);

// Checks one server's step from `before` to `after`, and records new votes, leaders and commits in `memory`. `views`
// holds all servers after the step. Returns the violated invariant, if any.
[[nodiscard]] std::optional<std::string> judge_step(Memory& memory, const View& before, const View& after,
                                                    std::span<const View* const> views, std::span<const Vote> votes);
// Returns whether `after` shows a commit or a leader that `memory` lacks. If it does not, and there is no new vote, the
// caller can skip judge_step().
[[nodiscard]] bool is_noteworthy(const Memory& memory, const View& after);

// Checks the invariants that must hold in every state. Returns the violated one, if any.
[[nodiscard]] std::optional<std::string> judge_state(const Memory& memory, std::span<const View* const> views);

}  // namespace quorate::sim::search
