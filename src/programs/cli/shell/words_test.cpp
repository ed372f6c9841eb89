#include "programs/cli/shell/words.hpp"

#include <algorithm>
#include <gtest/gtest.h>

namespace quorate::cli::shell {
namespace {

using Texts = std::vector<std::string>;

Texts texts_of(std::string_view line) {
  const std::vector<Word> words = split_words(line).value();
  Texts texts(words.size());
  std::ranges::transform(words, texts.begin(), &Word::text);
  return texts;
}

std::optional<Call> call_of(std::string_view line, std::string_view known, QuotedOperands quoted = {}) {
  return parse_call(split_words(line).value(), known, quoted);
}

TEST(shell_words, quotes_count_only_at_the_start_of_a_word) {
  EXPECT_EQ(texts_of(R"( set "/a b" '' {"k":1} 'say "x"')"), (Texts{"set", "/a b", "", R"({"k":1})", R"(say "x")"}));
  EXPECT_FALSE(split_words("set /a 'b"));
}

TEST(shell_words, options_stand_anywhere_before_two_dashes) {
  const auto call = call_of("-se /a -5 -add x -add y -- -s", "s e add:");
  ASSERT_TRUE(call);
  EXPECT_TRUE(call->has("s") && call->has("e"));
  EXPECT_EQ(call->value("add"), "x,y");
  EXPECT_EQ(call->operands, (Texts{"/a", "-5", "-s"}));
  EXPECT_FALSE(call_of("-x", "s"));
  EXPECT_FALSE(call_of("/a -v", "v:"));
}

TEST(shell_words, a_quoted_word_is_data) {
  const Call call = call_of(R"(/a '-s' "--" '-x' -v '3')", "s v:").value();
  EXPECT_EQ(call.operands, (Texts{"/a", "-s", "--", "-x"}));
  EXPECT_FALSE(call.has("s"));
  EXPECT_EQ(call.value("v"), "3");
  const Call limited = call_of("'-s' /a '-e' '-c'", "s e c", {.first = 1, .end = 2}).value();
  EXPECT_EQ(limited.operands, (Texts{"/a", "-e"}));
  EXPECT_TRUE(limited.has("s") && limited.has("c"));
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
