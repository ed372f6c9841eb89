#include "support/base/display/visible.hpp"

#include <fstream>
#include <gtest/gtest.h>

#include "support/base/text.hpp"

namespace quorate {
namespace {

// A row has the rule, the input in hexadecimal, and what is shown, where "=" means the input itself.
TEST(visible, follows_the_table_that_the_console_shares) {
  const std::string here = __FILE__;
  std::ifstream table(here.substr(0, here.rfind('/')) + "/testdata/visible.tsv");
  int rows = 0;
  for (std::string line; std::getline(table, line); ++rows) {
    const auto cells = split(line, '\t');
    const std::string input = hex_to_bytes(cells.at(1)).value_or("");
    const auto unless_text = cells.at(0) == "name" ? visible_name : visible_message;
    const std::string shown = cells.at(0) == "text" ? visible_text(input) : unless_text(input);
    EXPECT_EQ(shown, cells.at(2) == "=" ? input : cells.at(2)) << line;
    EXPECT_EQ(visible_text(shown), shown);
  }
  EXPECT_GT(rows, 20);
}

TEST(visible, leaves_malformed_bytes_to_the_caller) {
  EXPECT_EQ(visible_name("\xa0\xe2\x80\x8b\xe2\x80"), "\xa0\\u200B\xe2\x80");
  EXPECT_EQ(visible_name(""), "");
}

}  // namespace
}  // namespace quorate
