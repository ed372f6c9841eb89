#include "programs/cli/history/change_text.hpp"

#include <gtest/gtest.h>
#include <string>

namespace quorate::cli {
namespace {

std::string text_of_change(const std::string& before, const std::string& after) {
  return difference_text({.data = before, .has_data = true}, {.data = after, .has_data = true});
}

TEST(change_text, shows_where_values_differ) {  // H-520
  const std::string head(100, 'a');
  EXPECT_EQ(text_of_change("a", "b"), R"("a" -> "b")");
  EXPECT_EQ(text_of_change(head + "=1", head + "=2\n"),
            R"(at byte 101: ..."aaaaaaaaaaaaaaaaaaa=1" -> ..."aaaaaaaaaaaaaaaaaaa=2\n" (102 -> 103 bytes))");
  EXPECT_TRUE(text_of_change(head + "\xfe", head + "\xff").contains("6161fe -> ...hex:6161"));
  EXPECT_EQ(text_of_change("a b", "a\u00a0b"), R"("a b" -> "a\u00A0b")");
  EXPECT_EQ(difference_text({.has_data = true, .is_null = true}, {.has_data = true}), R"(null -> "")");
}

TEST(change_text, shows_the_entries_in_which_long_acls_differ) {  // H-520
  zk::ZnodeImage before;
  for (int host = 0; host < 50; ++host) {
    before.acl.push_back({.permissions = 1, .scheme = "ip", .id = "10.0.0." + std::to_string(host)});
  }
  zk::ZnodeImage after = before;
  std::swap(after.acl[40], after.acl[41]);
  EXPECT_EQ(difference_text(before, after), "ACL has the same 50 entries in another order");
  after.acl.back().permissions = 2;
  EXPECT_EQ(difference_text(before, after), "ACL loses ip:10.0.0.49:r and gains ip:10.0.0.49:w (50 -> 50 entries)");
}

}  // namespace
}  // namespace quorate::cli
