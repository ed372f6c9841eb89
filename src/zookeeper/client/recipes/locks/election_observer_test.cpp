#include "zookeeper/client/recipes/locks/election_observer.hpp"

#include <gtest/gtest.h>

#include "zookeeper/client/testing/contender.hpp"

namespace quorate::client::recipes {
namespace {

class ElectionTest : public ::testing::Test {
 protected:
  testing::Testbed bed;
  testing::Contender a{bed.connect(), "/e", LockKind::mutex, {.identifier = "a"}};
  testing::Contender b{bed.connect(), "/e", LockKind::mutex, {.identifier = "b"}};
  testing::Contender c{bed.connect(), "/e", LockKind::mutex, {.identifier = "c"}};
  testing::TestClient& watcher = bed.connect();
  std::string seen;
  std::vector<std::int64_t> fences;
  ElectionObserver observer{watcher.session(), "/e", [this](const zk::Result<std::optional<zk::Contender>>& leader) {
                              seen += !leader ? "!" : *leader ? (*leader)->identifier : "-";
                              if (leader && *leader) {
                                fences.push_back((*leader)->fence);
                              }
                            }};
};

// RECIPE-06, T-01
TEST_F(ElectionTest, TheNextTakesOverAndTheObserverSeesEveryLeader) {
  bed.settle();
  testing::line_up(bed, a);
  watcher.reset_counts();
  testing::line_up(bed, b, c);
  EXPECT_EQ(watcher.events(), 0U);
  a.client.black_hole();
  ASSERT_TRUE(bed.run_until([&] { return b.holds(); }));
  EXPECT_FALSE(a.holds());
  b.lock->release();
  bed.settle();
  c.lock->release();
  bed.settle();
  EXPECT_EQ(seen, "-abc-");
  EXPECT_EQ(fences, (std::vector{a.grant().fence, b.grant().fence, c.grant().fence}));
}

// T-09, T-10, T-24
TEST_F(ElectionTest, TheObserverCatchesUpAfterAReconnectANewSessionAndANewParent) {
  testing::line_up(bed, a, b, c);
  seen.clear();
  watcher.cut();
  a.lock->release();
  b.lock->release();
  bed.settle();
  watcher.restore();
  bed.advance(zk::Duration(2000));
  watcher.expire();
  bed.advance(zk::Duration(2000));
  EXPECT_EQ(seen, "c");
  c.lock->release();
  ASSERT_TRUE(bed.run_until([&] { return !bed.exists("/e"); }));
  testing::line_up(bed, a);
  EXPECT_EQ(seen, "c-a");
}

TEST_F(ElectionTest, AForeignLeaderItsNewRecordAndTheEndOfTheSessionAreReported) {
  bed.settle();
  const std::string latch = bed.create("/e/_c_1-latch-", "x", zk::CreateMode::ephemeral_sequential);
  testing::line_up(bed, a);
  bed.set(latch, "y");
  watcher.session().close();
  bed.settle();
  EXPECT_EQ(seen, "-xy!");
}

}  // namespace
}  // namespace quorate::client::recipes
