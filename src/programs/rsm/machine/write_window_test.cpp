#include "programs/rsm/machine/write_window.hpp"

#include <gtest/gtest.h>

namespace quorate::rsm {
namespace {

TEST(WriteWindow, opens_with_what_was_in_flight_and_closes_when_apply_is_slow) {
  WriteWindow window(1'000'000);
  EXPECT_EQ(window.size(), 32U);
  window.note_applied(100'000, 100'000);
  window.note_answered(1);
  EXPECT_EQ(window.size(), 36U) << "many cheap writes, one at a time";
  window.note_answered(1000);
  EXPECT_EQ(window.size(), 4032U);
  window.note_applied(5, 10'000);
  EXPECT_EQ(window.size(), 125U);
  window.note_applied(5, 0);
  EXPECT_EQ(window.size(), 250U);
  window.note_idle();
  EXPECT_EQ(window.size(), 32U);
  window.note_applied(1, 5'000'000);
  EXPECT_EQ(window.size(), 1U);
}

}  // namespace
}  // namespace quorate::rsm
