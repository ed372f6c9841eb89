#pragma once

// The exhaustive search of Basic Paxos (L-109): every state that three servers can reach when two of them propose
// different values. Messages are lost, delayed, repeated and reordered at will, and a proposer may restart. A
// server's reaction to an event, with its disk writes, is one step.

#include <cstddef>
#include <string>

namespace quorate::paxos {

struct SearchResult {
  std::size_t states = 0;               // The number of distinct combinations of the three servers' states.
  std::size_t states_with_a_value = 0;  // The number of those combinations in which a value is chosen.
  std::size_t transitions = 0;
  std::string violation;  // Empty if the invariants hold in every state.
};

// Each proposer starts up to this many ballots: 1 or 2.
[[nodiscard]] SearchResult search_decree(unsigned ballots);

}  // namespace quorate::paxos
