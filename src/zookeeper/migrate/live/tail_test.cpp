#include "zookeeper/migrate/live/tail.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>

#include "zookeeper/migrate/live/ensemble.hpp"
#include "zookeeper/migrate/testing/zookeeper_bytes.hpp"

namespace quorate::migrate {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr std::int64_t copy_end = wire::start_of_epoch(2) + 5;

Remains remains_with(std::initializer_list<std::int64_t> zxids) {
  Remains remains{.current_epoch = 2, .accepted_epoch = 2};
  for (const std::int64_t zxid : zxids) {
    remains.tail += jtext(numbered_create(zxid));
  }
  return remains;
}

std::string abort_reason(const Remains& one, const Remains& other = remains_with({})) {
  const Result<Tail> tail = merge_tails({{1, &one}, {2, &other}}, 2, copy_end);
  return tail ? "merged" : tail.error().message;
}

TEST(Tail, is_the_longest_without_what_an_earlier_leader_dropped) {  // M-305
  const Remains longest = remains_with({copy_end, copy_end + 1, copy_end + 2});
  const Remains shorter = remains_with({copy_end + 1});
  Remains stale = remains_with({wire::start_of_epoch(1) + 9});
  stale.accepted_epoch = 4;
  const Result<Tail> tail = merge_tails({{1, &shorter}, {2, &longest}, {3, &stale}}, 2, copy_end);
  ASSERT_TRUE(tail);
  EXPECT_THAT(tail->transactions, ElementsAre(numbered_create(copy_end + 1), numbered_create(copy_end + 2)));
  EXPECT_EQ(tail->highest_epoch, 4U);
}

TEST(Tail, aborts_when_a_write_may_be_missing) {  // M-305
  EXPECT_THAT(abort_reason({.current_epoch = 3}), HasSubstr("elected a new leader"));
  EXPECT_THAT(abort_reason(remains_with({copy_end + 2})), HasSubstr("has logged transaction 0x200000006"));
  EXPECT_THAT(abort_reason({.current_epoch = 2, .snapshot_zxid = copy_end + 1}), HasSubstr("0x200000006"));
  EXPECT_THAT(abort_reason(remains_with({wire::start_of_epoch(3) + 1})), HasSubstr("later epoch"));
  EXPECT_THAT(abort_reason({.tail = jtext("junk")}), HasSubstr("cannot be decoded"));
  const std::string reconfig = bare_transaction(copy_end + 1, 16, jtext("/zookeeper/config") + jtext("") + jint(-1));
  EXPECT_THAT(abort_reason({.tail = jtext(reconfig)}), HasSubstr("reconfig"));
  const std::string failed = bare_transaction(copy_end + 1, -1, jint(-101));
  EXPECT_THAT(abort_reason({.tail = jtext(failed)}, remains_with({copy_end + 1})), HasSubstr("another transaction"));
}

TEST(Ensemble, is_blocked_by_a_majority_of_voters_or_by_all_with_groups) {  // M-305
  const std::string lines = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2:observer\n";
  EXPECT_TRUE(parse_ensemble(lines)->is_blocked_by({1, 3}));
  EXPECT_FALSE(parse_ensemble(lines)->is_blocked_by({1, 4}));
  EXPECT_FALSE(parse_ensemble(lines + "group.1=1:2:3\n")->is_blocked_by({1, 3}));
  EXPECT_TRUE(parse_ensemble(lines + "group.1=1:2:3\n")->is_blocked_by({1, 2, 3}));
  EXPECT_FALSE(parse_ensemble(lines + "server.1=e:1:2\n"));
}

}  // namespace
}  // namespace quorate::migrate
