#pragma once

// Checks the invariants between servers in every state (docs/internals/spec/raft-and-faults.md, I-1xx). The little
// history that the checks need is kept in Memory, which is part of the search state.

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "sim/search/code.hpp"
#include "sim/search/server.hpp"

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
  std::vector<std::pair<Term, NodeId>> leaders;  // Sorted, as is `votes`.
  std::vector<Vote> votes;                       // All votes that were sent, including a candidate's vote for itself.
  std::vector<Committed> committed;              // All committed entries, in log order.
  Voters configuration;                          // The newest committed configuration.

  [[nodiscard]] std::string code() const;
};

// Returns the vote that a message reveals, if any.
[[nodiscard]] std::optional<Vote> shown_vote(const Packet& packet);

// Checks one server's step from `before` to `after`, and records new votes, leaders and commits in `memory`. `views`
// holds all servers after the step. Returns the violated invariant, if any.
[[nodiscard]] std::optional<std::string> judge_step(Memory& memory, const View& before, const View& after,
                                                    std::span<const View* const> views, std::span<const Vote> votes);
// A cheap test of whether judge_step() could record or report anything, ignoring its `votes`.
[[nodiscard]] bool is_noteworthy(const Memory& memory, const View& after);

// Checks the invariants that must hold in every state. Returns the violated one, if any.
[[nodiscard]] std::optional<std::string> judge_state(const Memory& memory, std::span<const View* const> views);

}  // namespace quorate::sim::search
