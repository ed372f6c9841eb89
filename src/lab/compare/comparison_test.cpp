#include "lab/compare/comparison.hpp"

#include <gtest/gtest.h>

#include "lab/compare/report.hpp"

namespace quorate::lab::compare {
namespace {

TEST(Comparison, figures_are_those_that_the_protocols_predict) {  // L-504, PAXOS-10, TEACH-03, HA-07
  const Result<Comparison> measured = measure(1);
  ASSERT_TRUE(measured) << measured.error().message;
  ASSERT_EQ(measured->consensus.size(), 4U);
  for (const Consensus& row : measured->consensus) {
    SCOPED_TRACE(row.protocol);
    const double phases = row.protocol == "paxos" ? 2 : 1;
    EXPECT_NEAR(row.round_trips_per_commit, phases, 0.01);
    EXPECT_GE(row.messages_per_commit, phases * 2 * (servers - 1) - 0.01);
    EXPECT_EQ(row.failover_ms > 250, row.protocol != "paxos") << "only a leader's loss is noticed by a timeout";
    EXPECT_GT(row.recovery_bytes, missed_writes * 100);
    EXPECT_NEAR(row.site_ms[0], phases * 40, 12) << "a majority needs site B, which is 40 ms away and back";
    EXPECT_GT(row.site_ms_after_loss[1], phases * 60) << "now it needs site C";
  }
  EXPECT_EQ(measured->windows.front().style, "synchronous backup");
  EXPECT_EQ(measured->windows.front().ms, 0);
  EXPECT_LT(measured->gossip.front().rounds, measured->gossip.back().rounds);

  EXPECT_TRUE(as_json(*measured).contains(R"("round_trips_per_commit":2.00)"));
  const std::string svg = as_svg(*measured);
  EXPECT_TRUE(svg.ends_with("</svg>\n"));
  EXPECT_FALSE(svg.contains("nan"));
}

}  // namespace
}  // namespace quorate::lab::compare
