#include "programs/cli/input/durations.hpp"

#include <gtest/gtest.h>

namespace quorate::cli {

TEST(Durations, are_converted_to_the_unit_of_the_option) {
  EXPECT_EQ(duration_in_units("5s", 1000), "5000");
  EXPECT_EQ(duration_in_units("1.1s", 1000), "1100");
  EXPECT_EQ(duration_in_units("1m30s", 1'000'000), "90");
  EXPECT_EQ(duration_in_units("250ms", 1'000'000), "0.25");
  EXPECT_EQ(duration_in_units("7d", 1), "604800000000");
}

TEST(Durations, other_texts_are_left_to_the_option) {
  for (const char* text : {"", "5", "0.5", "s", "-5s", "5sec", "1m30", "infs", "0x1d", "5 s"}) {
    EXPECT_EQ(duration_in_units(text, 1000), text);
  }
}

}  // namespace quorate::cli
