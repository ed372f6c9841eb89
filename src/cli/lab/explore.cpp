#include "cli/lab/explore.hpp"

#include <fmt/format.h>

#include "paxos/decree_search.hpp"

namespace quorate::cli {

bool explore_paxos(unsigned ballots) {
  const paxos::SearchResult result = paxos::search_decree(ballots);
  fmt::print("Basic Paxos with 3 acceptors and 2 proposers, {} ballot{} each.\n", ballots, ballots == 1 ? "" : "s");
  fmt::print("{} states, {} of them with a chosen value; {} transitions.\n", result.states, result.states_with_a_value,
             result.transitions);
  fmt::print("{}.\n",
             result.violation.empty() ? "The invariants hold in every state" : "VIOLATED: " + result.violation);
  return result.violation.empty();
}

}  // namespace quorate::cli
