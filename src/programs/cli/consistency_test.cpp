#include "programs/cli/consistency.hpp"

#include <gtest/gtest.h>

namespace quorate::cli {
namespace {

TEST(Consistency, is_judged_where_two_servers_have_a_digest) {
  const Digests long_running = parse_digests("80: 9672922354\n100: -5\n180: 7\n");
  ASSERT_EQ(long_running, (Digests{{0x80, 9672922354}, {0x100, -5}, {0x180, 7}}));
  const Comparison same = compare({{1, long_running}, {2, parse_digests("100: -5\n")}, {3, std::nullopt}});
  EXPECT_TRUE(same.is_shown);
  EXPECT_FALSE(same.differs);
  EXPECT_NE(same.text.find("server 1: matches server 2 up to zxid 0x100\n"), std::string::npos) << same.text;
  EXPECT_NE(same.text.find("server 3: no digest"), std::string::npos) << same.text;
  const Comparison other = compare({{1, long_running}, {2, parse_digests("100: -6\n180: 8\n")}});
  EXPECT_TRUE(other.differs);
  EXPECT_NE(other.text.find("server 2: DIFFERS from server 1 at zxid 0x100\n"), std::string::npos) << other.text;
  EXPECT_FALSE(compare({{1, long_running}, {2, parse_digests("200: 7\n")}}).is_shown);
  EXPECT_TRUE(parse_digests("80: 96").empty()) << "an answer that was cut short";
}

TEST(Consistency, a_server_without_a_digest_yet_has_answered) {
  const Comparison fresh = compare({{0, Digests{}}, {1, Digests{}}});
  EXPECT_TRUE(fresh.is_too_early);
  EXPECT_FALSE(fresh.differs);
  EXPECT_TRUE(fresh.text.starts_with("server 0: no digest yet")) << fresh.text;
  EXPECT_FALSE(compare({{0, Digests{}}, {1, std::nullopt}}).is_too_early);
}

}  // namespace
}  // namespace quorate::cli
