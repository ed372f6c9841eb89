#include "zookeeper/replica/writes/window_budget.hpp"

#include <algorithm>
#include <array>
#include <gtest/gtest.h>

namespace quorate::replica {
namespace {

// Simulates a window that stays full for `seconds`, and returns the highest scale that it reaches. Each commit takes
// `link_us` plus `work_us` times the current scale.
double settled_scale(std::int64_t link_us, double work_us, std::int64_t seconds) {
  WindowSizer sizer;
  double highest = 1;
  for (MonoTime now{}; raw(now) < seconds * 1'000'000;) {
    const std::int64_t latency_us = link_us + static_cast<std::int64_t>(work_us * sizer.scale());
    now = after_us(now, latency_us);
    sizer.on_commit(latency_us, sizer.scale(), now);
    highest = std::max(highest, sizer.scale());
  }
  return highest;
}

TEST(WindowSizerTest, grows_on_a_slow_link_and_not_where_the_processor_is_the_limit) {  // S-210
  EXPECT_EQ(settled_scale(40'000, 200, 2), WindowSizer::scale_max);
  EXPECT_EQ(settled_scale(200, 200, 2), 1);
}

TEST(WindowSizerTest, does_not_take_its_own_queue_for_the_minimum) {  // S-210
  EXPECT_LT(settled_scale(2000, 1000, 300), 5);
}

TEST(WindowSizerTest, shrinks_when_the_load_ends) {  // S-210
  WindowSizer sizer;
  for (std::int64_t commit = 0; commit < 60; ++commit) {
    sizer.on_commit(40'000, commit < 10 ? sizer.scale() : 0.01, after_ms(MonoTime{}, commit * 40));
    EXPECT_TRUE(commit != 9 || sizer.scale() > 16);
  }
  EXPECT_EQ(sizer.scale(), 1);
}

TEST(WindowBudgetTest, a_front_borrows_what_the_others_leave_and_keeps_its_share) {  // S-210
  std::array<Mailbox, 4> fronts;
  WindowBudget budget;
  std::ranges::for_each(fronts, [&budget](Mailbox& front) { budget.attach(front); });
  fronts[0].window_load = 0.875;
  fronts[1].window_load = 0.125;
  budget.publish(1, MonoTime{});
  EXPECT_EQ(fronts[0].window_share, 0.875);
  EXPECT_EQ(fronts[1].window_share, 0.25);
  fronts[1].window_load = 0.25;
  budget.publish(1, MonoTime{});
  EXPECT_EQ(fronts[0].window_share, 0.75);
}

}  // namespace
}  // namespace quorate::replica
