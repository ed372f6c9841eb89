#include "rsm/machine/write_window.hpp"

#include <gtest/gtest.h>

namespace quorate::rsm {
namespace {

TEST(WriteWindow, holds_a_quarter_of_an_election_timeout_of_work_and_forgets_after_a_pause) {
  WriteWindow window(1'000'000);
  const auto at = [](std::int64_t ms) { return after_ms(MonoTime{}, 10'000 + ms); };
  EXPECT_EQ(window.size(at(0)), 32U);
  window.note_applied(10, 10);
  EXPECT_EQ(window.size(at(1)), 72U);
  window.note_applied(9990, 19'990);
  EXPECT_EQ(window.size(at(1500)), 40'032U);
  EXPECT_EQ(window.size(at(4000)), 32U);
  window.note_applied(100, 200'000);
  EXPECT_EQ(window.size(at(4200)), 125U);
  EXPECT_EQ(window.size(at(9000)), 32U);
  window.note_applied(1, 5'000'000);
  EXPECT_EQ(window.size(at(14'000)), 1U);
}

}  // namespace
}  // namespace quorate::rsm
