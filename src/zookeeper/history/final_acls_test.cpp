#include "zookeeper/history/final_acls.hpp"

#include <gtest/gtest.h>
#include <string>

namespace quorate::history {
namespace {

zk::Acl acl_of_user(const std::string& user) {
  return {{.scheme = "digest", .id = user + ":hash"}};
}

// Znode `number` is created at zxid 10 * number, and deleted five entries later. Every seventh has the same path.
std::string final_path(std::int64_t number) {
  return number % 7 == 0 ? "/lock" : "/stranger/" + std::string(100, 'x') + std::to_string(number);
}

void add_deletions(FinalAcls& acls, std::int64_t first, std::int64_t last) {
  for (std::int64_t number = first; number <= last; ++number) {
    acls.add(final_path(number), 10 * number, 10 * number + 5, acl_of_user(std::to_string(number % 3)));
  }
}

void expect_deletions(const FinalAcls& acls, std::int64_t first, std::int64_t last) {
  for (std::int64_t number = first; number <= last; ++number) {
    const zk::Acl* found = acls.find(final_path(number), 10 * number);
    ASSERT_TRUE(found != nullptr && *found == acl_of_user(std::to_string(number % 3))) << number;
    ASSERT_EQ(acls.find_at(final_path(number), 10 * number + 3), found);
    ASSERT_EQ(acls.find_at(final_path(number), 10 * number + 6), nullptr);
    ASSERT_EQ(acls.find(final_path(number), 10 * number + 1), nullptr);
  }
}

TEST(FinalAcls, an_entry_takes_little_memory_whatever_its_path) {  // H-412
  FinalAcls acls({.bytes_max = 1U << 20});
  add_deletions(acls, 1, 20'000);
  EXPECT_EQ(acls.unknown_through(), 0);
  expect_deletions(acls, 1, 20'000);
}

TEST(FinalAcls, what_does_not_fit_is_unknown) {
  FinalAcls acls({.bytes_max = 100'000});
  add_deletions(acls, 1, 10'000);
  EXPECT_LE(acls.bytes(), 100'000U);
  EXPECT_LT(acls.unknown_through(), 90'000);
  expect_deletions(acls, acls.unknown_through() / 10 + 1, 10'000);
}

TEST(FinalAcls, expired_entries_are_freed_and_merged_ones_are_kept) {
  FinalAcls loaded;
  add_deletions(loaded, 1, 3000);
  FinalAcls acls;
  add_deletions(acls, 2900, 4000);
  acls.merge(std::move(loaded));
  acls.forget_before(20'000);
  EXPECT_EQ(acls.unknown_through(), 19'995);
  expect_deletions(acls, 2000, 4000);
  acls.forget_before(50'000);
  EXPECT_EQ(acls.bytes(), 0U);
}

}  // namespace
}  // namespace quorate::history
