#include "programs/cli/help_format.hpp"

#include <gtest/gtest.h>
#include <string>

namespace quorate::cli {
namespace {

TEST(help_format, long_lines_go_on_below_their_description) {
  const std::string name = "  --port NUMBER               ";
  ASSERT_EQ(name.size(), 30U);
  const std::string words = "where clients connect; the system chooses one if this is zero, and says it";
  EXPECT_EQ(wrap_help(name + words + "\n"), name + "where clients connect; the system chooses one if\n" +
                                                std::string(30, ' ') + "this is zero, and says it\n");
  EXPECT_EQ(wrap_help("short\n\nlines\n"), "short\n\nlines\n");
  const std::string word(100, 'x');
  EXPECT_EQ(wrap_help(name + word + "\n"), name + word + "\n");
}

}  // namespace
}  // namespace quorate::cli
