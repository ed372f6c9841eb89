// Tests loading a SourceCopy into a replica::ZooKeeperCopy, and applying the later migration steps to it.

#include "zookeeper/migrate/live/source_copy.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>

#include "zookeeper/migrate/testing/zookeeper_bytes.hpp"
#include "zookeeper/replica/state/zookeeper_copy.hpp"

namespace quorate::migrate {
namespace {

using ::testing::HasSubstr;
using ::testing::Optional;
using CopyStep = wire::MigrationStep;

class FollowedTree : public ::testing::Test {
 protected:
  // ZooKeeper's state after `count` creates.
  static SourceCopy source_after(std::int64_t count, const std::string& last = "") {
    SourceCopy source("", 0);
    for (std::int64_t zxid = 1; zxid <= count; ++zxid) {
      source.add(numbered_create(zxid));
    }
    if (!last.empty()) {
      source.add(last);
    }
    return source;
  }

  void SetUp() override {
    SourceCopy source = source_after(2);
    ASSERT_TRUE(source.build({}));
    std::string items;
    source.write_items(items, SIZE_MAX);
    tree_ = *apply({.kind = CopyStep::Kind::reset, .zxid = source.zxid(), .number = 5}).new_tree;
    apply({.kind = CopyStep::Kind::items, .payload = items});
    apply({.kind = CopyStep::Kind::copied});
    ASSERT_EQ(state().phase, wire::MigrationPhase::following) << state().fault;
  }

  replica::ZooKeeperCopy::Effect apply(const CopyStep& step) { return copy_.apply(step, NodeId{1}, WallTime{9}); }
  void follow(const std::string& transaction) {
    apply({.kind = CopyStep::Kind::transactions, .payload = jtext(transaction)});
  }
  std::optional<Zxid> take_over(std::uint64_t attempt) {
    return apply({.kind = CopyStep::Kind::take_over, .attempt = attempt, .zxid = wire::start_of_epoch(4)}).own_zxid;
  }
  std::optional<std::string> difference_from(SourceCopy source) {
    EXPECT_TRUE(source.build({}));
    return source.compare(tree_, SIZE_MAX);
  }
  [[nodiscard]] const wire::MigrationState& state() const { return copy_.state(); }

  tree::Tree tree_{0};
  replica::ZooKeeperCopy copy_{tree_};
};

TEST_F(FollowedTree, is_compared_in_data_acls_and_sessions) {  // M-206
  EXPECT_EQ(difference_from(source_after(2)), std::nullopt);
  EXPECT_THAT(difference_from(source_after(3)), Optional(HasSubstr("/ has another stat")));
  EXPECT_THAT(difference_from(source_after(2, bare_transaction(3, 5, jtext("/n1") + jtext("x") + jint(1)))),
              Optional(HasSubstr("/n1 has other data")));
  EXPECT_THAT(difference_from(source_after(2, bare_transaction(3, 7, jtext("/n2") + jacl("ip", "::1") + jint(0)))),
              Optional(HasSubstr("/n2 has another ACL")));
  EXPECT_THAT(difference_from(source_after(2, bare_transaction(3, -10, jint(4000)))),
              Optional(HasSubstr("session 0x1000022c3950000 is missing")));
  follow(bare_transaction(3, -10, jint(4000)));
  EXPECT_THAT(difference_from(source_after(2)), Optional(HasSubstr("and 1 sessions")));
}

TEST_F(FollowedTree, stops_at_a_gap_or_a_change_that_does_not_fit) {  // M-204
  const wire::MigrationState sound = state();
  follow(numbered_create(4));
  EXPECT_THAT(state().fault, HasSubstr("after 0x2 is missing"));
  copy_.load(sound);
  follow(bare_transaction(3, 1, create_body("/no/parent")));
  EXPECT_THAT(state().fault, HasSubstr("in transaction 0x3, /no/parent"));
  apply({.kind = CopyStep::Kind::attempt, .attempt = 1});
  EXPECT_EQ(take_over(1), std::nullopt);
}

TEST_F(FollowedTree, is_not_taken_over_with_a_wrong_digest_unless_that_is_accepted) {  // M-205
  follow(numbered_create(3) + jint(2) + jlong(12345));
  follow(numbered_create(4));
  apply({.kind = CopyStep::Kind::attempt, .attempt = 1});
  EXPECT_EQ(take_over(1), std::nullopt);
  EXPECT_EQ(state().abort_reason, "the digest differs at 0x3");
  apply({.kind = CopyStep::Kind::attempt, .attempt = 2, .number = 1});
  EXPECT_EQ(take_over(2), Zxid{wire::start_of_epoch(5) + 1});
}

TEST_F(FollowedTree, ends_each_attempt_once) {  // M-306, M-307
  apply({.kind = CopyStep::Kind::attempt, .attempt = 1});
  apply({.kind = CopyStep::Kind::abort, .attempt = 1});
  EXPECT_EQ(take_over(1), std::nullopt);
  apply({.kind = CopyStep::Kind::attempt, .attempt = 2});
  EXPECT_EQ(take_over(1), std::nullopt);
  EXPECT_NE(take_over(2), std::nullopt);
  apply({.kind = CopyStep::Kind::abort, .attempt = 2});
  EXPECT_FALSE(apply({.kind = CopyStep::Kind::reset}).new_tree);
  EXPECT_EQ(state().phase, wire::MigrationPhase::done);
}

TEST_F(FollowedTree, is_copied_again_after_an_aborted_tail) {  // M-307
  apply({.kind = CopyStep::Kind::attempt, .attempt = 1});
  apply({.kind = CopyStep::Kind::tail, .attempt = 1, .payload = jtext(numbered_create(3))});
  apply({.kind = CopyStep::Kind::abort, .attempt = 1, .payload = "why"});
  EXPECT_EQ(state().phase, wire::MigrationPhase::copying);
  std::string bytes;
  wire::encode_migration_state(bytes, state());
  EXPECT_EQ(wire::decode_migration_state(bytes), state());
}

}  // namespace
}  // namespace quorate::migrate
