#include "zookeeper/client/recipes/barrier.hpp"

#include <gtest/gtest.h>

#include "zookeeper/client/testing/testbed.hpp"

namespace quorate::client::recipes {
namespace {

class BarrierTest : public ::testing::Test {
 protected:
  zk::Result<void> close() {
    return bed.await<void>([&](auto done) { close_barrier(owner.scope(), "/b/gate", std::move(done)); });
  }
  zk::Result<void> open() {
    return bed.await<void>([&](auto done) { open_barrier(owner.scope(), "/b/gate", std::move(done)); });
  }
  void wait() {
    has_passed = false;
    wait_for_barrier(scope, "/b/gate", [this](const zk::Result<void>& result) { has_passed = result.has_value(); });
    bed.settle();
  }

  testing::Testbed bed;
  testing::TestClient& owner = bed.connect();
  testing::TestClient& waiter = bed.connect();
  Scope scope{waiter.session()};
  bool has_passed = false;
};

// T-11
TEST_F(BarrierTest, HoldsWaitersBackWhileItIsClosed) {
  wait();
  EXPECT_TRUE(has_passed);
  EXPECT_EQ(waiter.requests(wire::Opcode::sync), 1U);
  EXPECT_TRUE(close() && close());
  wait();
  bed.set("/b/gate", "still closed");
  waiter.expire();
  bed.advance(zk::Duration(2000));
  EXPECT_FALSE(has_passed);
  EXPECT_TRUE(open() && open());
  bed.settle();
  EXPECT_TRUE(has_passed);
}

// T-09, T-10
TEST_F(BarrierTest, AnOpeningWhileTheWaiterIsAwayCounts) {
  ASSERT_TRUE(close());
  wait();
  waiter.cut();
  ASSERT_TRUE(open() && close());
  waiter.restore();
  EXPECT_TRUE(bed.run_until([&] { return has_passed; }));
}

// T-12
TEST_F(BarrierTest, AWriteWithoutAReplyIsCheckedAndNotRepeated) {
  bed.create("/b");
  owner.drop_reply(wire::Opcode::multi);
  EXPECT_TRUE(close());
  owner.drop_request(wire::Opcode::multi);
  EXPECT_EQ(open().error().outcome, zk::Outcome::unknown);
  EXPECT_TRUE(bed.exists("/b/gate"));
}

}  // namespace
}  // namespace quorate::client::recipes
