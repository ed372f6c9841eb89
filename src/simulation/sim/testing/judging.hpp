#pragma once

// What the tests of the checkers have in common.

#include <cstddef>
#include <cstdint>
#include <gtest/gtest.h>
#include <string_view>

#include "simulation/sim/history/history.hpp"
#include "simulation/sim/testing/random_histories.hpp"
#include "support/base/prng.hpp"

namespace quorate::sim {

inline History history_of(std::string_view text) {
  Result<History> history = parse_history(text);
  EXPECT_TRUE(history) << history.error().message;
  return *history;
}

// A checker and its dumb twin agree on small histories, of which some hold and some do not.
inline void expect_judged_as_by_force(std::uint64_t keys_max, Verdict (*judge)(const History&),
                                      bool (*holds_by_force)(const History&)) {
  std::size_t good = 0;
  constexpr std::size_t rounds = 40'000;
  for (std::size_t seed = 0; seed < rounds; ++seed) {
    Prng prng(seed);
    const History history = make_any_history(prng, {.operations = 1 + seed % 6,
                                                    .clients = 1 + prng.below(4),
                                                    .keys = 1 + prng.below(keys_max),
                                                    .values = prng.between(1, 3),
                                                    .has_swaps = prng.chance(1, 2)});
    const bool expected = holds_by_force(history);
    good += expected ? 1 : 0;
    ASSERT_EQ(judge(history), expected ? Verdict::holds : Verdict::broken) << "seed " << seed << "\n"
                                                                           << describe(history);
  }
  EXPECT_GT(good, rounds / 5);
  EXPECT_LT(good, rounds * 4 / 5);
}

}  // namespace quorate::sim
