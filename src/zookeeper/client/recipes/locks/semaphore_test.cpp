#include "zookeeper/client/recipes/locks/semaphore.hpp"

#include <gtest/gtest.h>

#include "zookeeper/client/recipes/locks/contenders.hpp"
#include "zookeeper/client/testing/contender.hpp"

namespace quorate::client::recipes {
namespace {

class SemaphoreTest : public ::testing::Test {
 protected:
  [[nodiscard]] bool gets(const testing::Contender& contender) {
    return bed.run_until([&] { return contender.holds(); });
  }

  testing::Testbed bed;
  testing::Contender a{bed.connect(), "/s", 2U, {.identifier = "a"}};
  testing::Contender b{bed.connect(), "/s", 2U, {.identifier = "b"}};
  testing::Contender c{bed.connect(), "/s", 2U, {.identifier = "c"}};
  testing::Contender d{bed.connect(), "/s", 2U, {.identifier = "d"}};
  testing::Contender e{bed.connect(), "/s", 2U, {.identifier = "e"}};
};

// T-01, T-21
TEST_F(SemaphoreTest, AdmitsItsSlotsInOrderAndWakesNoHerd) {
  testing::line_up(bed, a, b, c, d, e);
  EXPECT_TRUE(a.holds() && b.holds());
  EXPECT_FALSE(c.result || d.result || e.result);
  EXPECT_TRUE(a.grant().path.starts_with("/s/leases/_c_"));
  EXPECT_EQ(a.grant().path.substr(13 + 36), "-lease-0000000000");
  b.lock->release();
  bed.settle();
  EXPECT_TRUE(c.holds());
  EXPECT_GT(c.grant().fence, b.grant().fence);
  EXPECT_EQ(e.client.events(), 0U);
  d.lock->release();
  bed.settle();
  EXPECT_FALSE(e.result);
  a.lock->release();
  ASSERT_TRUE(gets(e));
  bed.settle();
  EXPECT_TRUE(bed.children("/s/locks").empty());
  EXPECT_EQ(bed.children("/s/leases").size(), 2U);
}

// T-02, T-03
TEST_F(SemaphoreTest, LostRepliesLeaveNoSecondLease) {
  bed.create("/s/locks");
  bed.create("/s/leases");
  a.client.drop_reply(wire::Opcode::multi, 1);
  b.client.drop_request(wire::Opcode::multi, 1);
  testing::line_up(bed, a, b);
  ASSERT_TRUE(gets(a) && gets(b));
  EXPECT_EQ(bed.children("/s/leases").size(), 2U);
  testing::line_up(bed, c, d);
  c.client.cut();
  c.lock.reset();
  a.client.drop_request(wire::Opcode::multi);
  a.lock->release();
  bed.advance(zk::Duration(2000));
  c.client.restore();
  ASSERT_TRUE(gets(d));
  EXPECT_EQ(bed.children("/s/leases").size(), 2U);
}

// T-04, T-05, T-09
TEST_F(SemaphoreTest, ASilentHolderStopsBeforeItsSlotGoesToAWaiterInANewSession) {
  testing::line_up(bed, a, b, c);
  c.client.expire();
  a.client.black_hole();
  ASSERT_TRUE(gets(c));
  EXPECT_LT(a.losses.at(0).deadline.end_at, bed.now());
  EXPECT_EQ(c.grant().session_id, c.client.session().id());
}

// T-24
TEST_F(SemaphoreTest, ADeletedLeaseIsALossForAHolderAndIsMadeAgainByAWaiter) {
  testing::line_up(bed, a, b, c);
  for (const std::string& name : bed.children("/s/leases")) {
    if (name.ends_with("2")) {
      bed.remove("/s/leases/" + name);
    }
  }
  EXPECT_FALSE(c.result);
  bed.remove(a.grant().path);
  EXPECT_EQ(a.losses.at(0).reason, zk::Loss::Reason::znode_deleted);
  ASSERT_TRUE(gets(c));
  EXPECT_TRUE(c.grant().path.ends_with("3"));
}

// T-08
TEST_F(SemaphoreTest, WornLeaseNumbersAreRefusedAndRenewed) {
  testing::Contender worn(a.client, "/s", 2U, {.limits = {.renew_at = 4, .refuse_at = 5}});
  for (int count = 0; count < 5; ++count) {
    bed.remove(bed.create("/s/leases/x", "", zk::CreateMode::persistent_sequential));
  }
  testing::line_up(bed, worn);
  EXPECT_EQ(worn.error(), zk::Code::limit_reached);
  testing::line_up(bed, worn);
  EXPECT_TRUE(worn.holds());
}

TEST_F(SemaphoreTest, ATryWaitsForAPassingContenderButNotForASlot) {
  const std::string passing = bed.create("/s/locks/_c_1-lock-", "", zk::CreateMode::ephemeral_sequential);
  a.acquire(Blocking::no);
  bed.settle();
  bed.remove(passing);
  EXPECT_TRUE(a.holds());
  testing::line_up(bed, b);
  c.acquire(Blocking::no);
  bed.settle();
  EXPECT_TRUE(c.was_refused());
  testing::line_up(bed, d);
  e.acquire(Blocking::no);
  bed.settle();
  EXPECT_TRUE(e.was_refused());
  EXPECT_EQ(bed.children("/s/locks").size(), 2U);
  testing::Contender none(a.client, "/s", 0U);
  none.acquire();
  EXPECT_EQ(none.error(), zk::Code::bad_arguments);
}

// G-10
TEST_F(SemaphoreTest, TheListingShowsHoldersAndThenWaiters) {
  testing::line_up(bed, a, b, c, d);
  const auto listed = bed.await<std::vector<zk::Contender>>(
      [&](auto done) { list_semaphore_contenders(e.client.scope(), "/s", 2, std::move(done)); });
  std::string text;
  for (const zk::Contender& each : listed.value()) {
    text += each.identifier + (each.holds ? " holds;" : ";");
  }
  EXPECT_EQ(text, "a holds;b holds;c;d;");
}

}  // namespace
}  // namespace quorate::client::recipes
