#include "programs/server/process/counter_lines.hpp"

#include <gtest/gtest.h>
#include <vector>

namespace quorate::server {
namespace {

TEST(counter_lines, a_counter_is_named_when_it_is_seen_when_it_gets_worse_and_once_an_hour) {  // S-240
  CounterLines lines;
  std::vector<tree::HighCounter> highest = {{.path = "/locks", .creates = (1U << 30) + 1},
                                            {.path = "/queue", .creates = 1U << 30}};
  MonoTime now{};
  const auto line_after = [&](std::int64_t seconds) {
    now = after_ms(now, seconds * 1000);
    return lines.next(highest, highest.size(), now).value_or(EventLine{}).text;
  };
  EXPECT_TRUE(line_after(1).contains("/locks is at 1073741825"));
  EXPECT_TRUE(line_after(1).contains("/queue is at"));
  highest[0].creates += 1000;
  EXPECT_EQ(line_after(1), "");
  highest[0].creates = tree::HighCounter::wrapped_from;
  EXPECT_TRUE(line_after(1).contains("/locks has reached its end"));
  highest.pop_back();
  EXPECT_TRUE(line_after(1).contains("/queue is no longer"));
  EXPECT_EQ(line_after(3000), "");
  EXPECT_TRUE(line_after(600).contains("delete it and create it again"));
}

TEST(counter_lines, a_counter_that_higher_ones_displace_is_not_called_repaired) {  // S-240
  CounterLines lines;
  std::vector<tree::HighCounter> highest = {{.path = "/old", .creates = 1U << 30}};
  ASSERT_TRUE(lines.next(highest, 1, {}));
  highest[0].path = "/new";
  EXPECT_TRUE(lines.next(highest, 2, {}).value_or(EventLine{}).text.contains("/new is at"));
  EXPECT_FALSE(lines.next(highest, 2, {}));
}

}  // namespace
}  // namespace quorate::server
