#include "cli/shell/words.hpp"

#include <gtest/gtest.h>

namespace quorate::cli::shell {
namespace {

using Texts = std::vector<std::string>;

TEST(shell_words, quotes_count_only_at_the_start_of_a_word) {
  EXPECT_EQ(split_words(R"( set "/a b" '' {"k":1} 'say "x"')").value(),
            (Texts{"set", "/a b", "", R"({"k":1})", R"(say "x")"}));
  EXPECT_FALSE(split_words("set /a 'b"));
}

TEST(shell_words, options_stand_anywhere_before_two_dashes) {
  const auto call = parse_call(Texts{"-se", "/a", "-5", "-add", "x", "-add", "y", "--", "-s"}, "s e add:");
  ASSERT_TRUE(call);
  EXPECT_TRUE(call->has("s") && call->has("e"));
  EXPECT_EQ(call->value("add"), "x,y");
  EXPECT_EQ(call->operands, (Texts{"/a", "-5", "-s"}));
  EXPECT_FALSE(parse_call(Texts{"-x"}, "s"));
  EXPECT_FALSE(parse_call(Texts{"/a", "-v"}, "v:"));
}

TEST(shell_words, completion_replaces_the_last_word) {
  EXPECT_TRUE(last_word(" ge").is_first);
  EXPECT_FALSE(last_word("get ").is_first);
  EXPECT_EQ(last_word("get \"/a b").text, "/a b");
  EXPECT_EQ(last_word("get \"/a b").length, 5U);
  EXPECT_EQ(completed_word({"/app"}), "/app ");
  EXPECT_EQ(completed_word({"/app/"}), "/app/");
  EXPECT_EQ(completed_word({"/a b"}), "\"/a b\" ");
  EXPECT_EQ(completed_word({"/a b1", "/a b2"}), "\"/a b");
  EXPECT_EQ(completed_word({"/é", "/è"}), "/");
}

}  // namespace
}  // namespace quorate::cli::shell
