#include "simulation/sim/checkers/excuses.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <string>

#include "simulation/sim/checkers/judges.hpp"

namespace quorate::sim {
namespace {

TEST(Excuses, an_occasion_counts_as_one_check_or_for_its_first_excuse) {
  CheckCounter counter;
  const bool is_checked = counter.checks("R-212", unless("new-leader", false));
  const bool is_excused = !counter.checks("R-212", unless("new-leader", true), unless("recent-pause", true));
  EXPECT_TRUE(is_checked && is_excused);
  counter.excuses("R-113", unless("sole-voter", true));
  CheckCounts sum = counter.counts();
  sum.add(counter.counts());
  const std::string text = sum.describe(false);
  EXPECT_TRUE(text.contains(fmt::format("{:<37} {:>12} {:>12}\n", "R-212", 2, 2))) << text;
  EXPECT_TRUE(text.contains("more often than checked:\n  R-113\n")) << text;
  EXPECT_TRUE(text.contains("new-leader") && !text.contains("recent-pause")) << text;
  for (const auto rule : rule_table) {
    EXPECT_TRUE(text.contains(rule)) << rule;
  }
}

TEST(Excuses, a_rollback_excuses_a_fork_but_not_a_message_ahead_of_the_disk) {  // I-106, I-112
  Judges judges;
  judges.expect_loss({});
  judges.snapshot_saved({.term = Term{1}, .index = Index{1}}, 0);
  EXPECT_FALSE(judges.violation());
  judges.sent(NodeId{1}, NodeId{2}, raft::HeartbeatReply{.term = Term{1}, .round = 1});
  EXPECT_EQ(judges.violation().value_or(Violation{}).invariant, "I-106");
}

TEST(Excuses, limits_hold_after_an_accepted_loss) {  // I-406
  Judges judges;
  judges.retire();
  judges.judge_limit(NodeId{1}, "snapshots", 2, 1);
  EXPECT_EQ(judges.violation().value_or(Violation{}).invariant, "I-406");
}

}  // namespace
}  // namespace quorate::sim
