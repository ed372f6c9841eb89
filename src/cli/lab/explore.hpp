#pragma once

namespace quorate::cli {

// quorate lab explore: searches all states of Basic Paxos with 1 or 2 ballots for each proposer, prints the result, and
// returns whether the invariants held.
[[nodiscard]] bool explore_paxos(unsigned ballots);

}  // namespace quorate::cli
