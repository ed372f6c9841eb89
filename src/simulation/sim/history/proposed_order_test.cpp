#include "simulation/sim/history/proposed_order.hpp"

#include <algorithm>
#include <gtest/gtest.h>
#include <numeric>
#include <string_view>
#include <vector>

#include "simulation/sim/testing/brute_force.hpp"
#include "simulation/sim/testing/judging.hpp"
#include "simulation/sim/testing/random_histories.hpp"
#include "support/base/prng.hpp"

namespace quorate::sim {
namespace {

using Position = History::Position;

bool holds(std::string_view text, const std::vector<Position>& order, OrderLaw law = OrderLaw::linearizable) {
  return explains(history_of(text), order, law);
}

TEST(ProposedOrder, gives_every_answer_on_the_way) {
  constexpr std::string_view text = "1 write x 1 @ 0..9\n2 read x = 0 @ 0..9\n3 cas x 1 -> 2 = yes @ 0..9";
  EXPECT_TRUE(holds(text, {1, 0, 2}));
  EXPECT_FALSE(holds(text, {0, 1, 2}));
  EXPECT_FALSE(holds(text, {1, 2, 0}));
}

TEST(ProposedOrder, has_every_answer_once_and_nothing_that_failed) {
  constexpr std::string_view text = "1 write x 1 @ 0..1\n2 write x 2 unknown @ 0..\n3 write x 3 failed @ 0..1";
  EXPECT_TRUE(holds(text, {0}));
  EXPECT_TRUE(holds(text, {1, 0}));
  EXPECT_FALSE(holds(text, {1}));
  EXPECT_FALSE(holds(text, {0, 0}));
  EXPECT_FALSE(holds(text, {0, 2}));
}

TEST(ProposedOrder, keeps_what_its_law_asks_for) {
  constexpr std::string_view stale = "1 write x 1 @ 0..1\n2 read x = 0 @ 5..6";
  EXPECT_FALSE(holds(stale, {1, 0}));
  EXPECT_TRUE(holds(stale, {1, 0}, OrderLaw::sequential));
  constexpr std::string_view own = "1 write x 1 @ 0..1\n1 read x = 0 @ 5..6";
  EXPECT_FALSE(holds(own, {1, 0}, OrderLaw::sequential));
}

// Of all the orders of all that may be in one, some explains the history if and only if it holds.
bool is_explained(const History& history, OrderLaw law) {
  std::vector<Position> all(history.operations().size());
  std::iota(all.begin(), all.end(), Position{0});
  for (std::size_t choice = 0; choice < (std::size_t{1} << all.size()); ++choice) {
    std::vector<Position> order;
    std::ranges::copy_if(all, std::back_inserter(order),
                         [choice](Position position) { return ((choice >> position) & 1U) != 0; });
    do {
      if (explains(history, order, law)) {
        return true;
      }
    } while (std::ranges::next_permutation(order).found);
  }
  return false;
}

TEST(ProposedOrder, exists_for_what_holds_and_for_nothing_else) {
  std::size_t good = 0;
  constexpr std::size_t rounds = 3'000;
  for (std::size_t seed = 0; seed < rounds; ++seed) {
    Prng prng(seed);
    const History history = make_any_history(prng, {.operations = 1 + seed % 5,
                                                    .clients = 1 + prng.below(4),
                                                    .keys = 1 + prng.below(2),
                                                    .values = prng.between(1, 3),
                                                    .has_swaps = prng.chance(1, 2)});
    const bool is_linearizable = is_linearizable_by_force(history);
    good += is_linearizable ? 1 : 0;
    ASSERT_EQ(is_explained(history, OrderLaw::linearizable), is_linearizable) << describe(history);
    // A client that had no answer asks under the same name here, so that its own order says more than the law.
    ASSERT_LE(is_explained(history, OrderLaw::sequential), is_sequential_by_force(history)) << describe(history);
  }
  EXPECT_GT(good, rounds / 5);
  EXPECT_LT(good, rounds * 4 / 5);
}

}  // namespace
}  // namespace quorate::sim
