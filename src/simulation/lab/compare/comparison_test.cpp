#include "simulation/lab/compare/comparison.hpp"

#include <gtest/gtest.h>

#include "simulation/lab/compare/report.hpp"

namespace quorate::lab::compare {
namespace {

TEST(Comparison, the_spread_leaves_out_a_twentieth_at_each_end) {
  Sample sample;
  for (int value = 100; value > 0; --value) {
    sample.add(value);
  }
  EXPECT_EQ(sample.mean(), 50.5);
  EXPECT_EQ(sample.low(), 6);
  EXPECT_EQ(sample.high(), 95);
}

TEST(Comparison, figures_are_those_that_the_protocols_predict) {  // L-504, PAXOS-10, TEACH-03, HA-07
  const Result<Comparison> measured = measure(3);
  ASSERT_TRUE(measured) << measured.error().message;
  ASSERT_EQ(measured->consensus.size(), 4U);
  for (const Consensus& row : measured->consensus) {
    SCOPED_TRACE(row.protocol);
    const double phases = row.protocol == "paxos" ? 2 : 1;
    EXPECT_NEAR(row.round_trips_per_commit.mean(), phases, 0.01);
    EXPECT_NEAR(row.notices_per_commit.mean(), servers - 1, 0.1) << "all announce their commits";
    EXPECT_NEAR(row.messages_per_commit.mean() - row.notices_per_commit.mean(), phases * 2 * (servers - 1), 0.1);
    EXPECT_EQ(row.idle_messages_per_second.mean(), row.protocol == "paxos" ? 0 : 20 * 2 * (servers - 1));
    EXPECT_EQ(row.timeout_ms.low() < row.timeout_ms.high(), row.protocol != "paxos");
    EXPECT_EQ(row.failover_ms.mean() - row.timeout_ms.mean() > 200, row.protocol == "zab")
        << "ZooKeeper's wait for votes";
    EXPECT_EQ(row.failover_ms.mean() > 250, row.protocol != "paxos") << "only a leader's loss is noticed by a timeout";
    EXPECT_GT(row.recovery_bytes.mean(), missed_writes * 100);
    EXPECT_NEAR(row.site_ms[0].mean(), phases * 40, 12) << "a majority needs site B, which is 40 ms away and back";
    EXPECT_GT(row.site_ms_after_loss[1].mean(), phases * 60) << "now it needs site C";
  }
  EXPECT_EQ(measured->windows.front().style, "synchronous backup");
  EXPECT_EQ(measured->windows.front().ms.high(), 0);
  EXPECT_LT(measured->gossip.front().rounds.mean(), measured->gossip.back().rounds.mean());

  EXPECT_TRUE(as_json(*measured).contains(R"("round_trips_per_commit":2.00)"));
  const std::string svg = as_svg(*measured);
  EXPECT_TRUE(svg.ends_with("</svg>\n"));
  EXPECT_FALSE(svg.contains("nan"));
}

}  // namespace
}  // namespace quorate::lab::compare
