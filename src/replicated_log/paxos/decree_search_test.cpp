// The exhaustive search with one ballot for each proposer. `quorate lab explore` runs it with two.

#include "replicated_log/paxos/decree_search.hpp"

#include <gtest/gtest.h>

namespace quorate::paxos {
namespace {

TEST(DecreeSearch, one_value_is_chosen_in_every_state_of_two_proposers_and_three_acceptors) {  // PAXOS-09, L-109
  const SearchResult result = search_decree(1);
  EXPECT_EQ(result.violation, "");
  EXPECT_GT(result.states, 1'000U);
  EXPECT_GT(result.states_with_a_value, 500U);
}

}  // namespace
}  // namespace quorate::paxos
