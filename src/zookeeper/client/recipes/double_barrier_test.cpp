#include "zookeeper/client/recipes/double_barrier.hpp"

#include <algorithm>
#include <array>
#include <gtest/gtest.h>

#include "zookeeper/client/testing/testbed.hpp"

namespace quorate::client::recipes {
namespace {

struct BarrierMember {
  explicit BarrierMember(testing::TestClient& owner)
      : client(owner), barrier(owner.session(), "/d", 3, [this](const zk::Error&) { ++losses; }) {}

  void enter() {
    barrier.enter([this](const zk::Result<void>& result) {
      if (result) {
        ++entered;
      } else {
        error = result.error().code;
      }
    });
  }
  void leave() {
    barrier.leave([this](const zk::Result<void>& result) {
      if (result) {
        ++left;
      } else {
        error = result.error().code;
      }
    });
  }
  void die() {
    client.pause();
    client.expire();
  }

  testing::TestClient& client;
  int entered = 0;
  int left = 0;
  int losses = 0;
  zk::Code error = zk::Code::ok;
  DoubleBarrier barrier;
};

class DoubleBarrierTest : public ::testing::Test {
 protected:
  void enter_all() {
    a.enter();
    b.enter();
    c.enter();
    ASSERT_TRUE(bed.run_until([&] { return a.entered + b.entered + c.entered == 3; }));
  }

  testing::Testbed bed;
  BarrierMember a{bed.connect()};
  BarrierMember b{bed.connect()};
  BarrierMember c{bed.connect()};
};

TEST_F(DoubleBarrierTest, NobodyEntersOrLeavesBeforeTheLast) {
  a.leave();
  EXPECT_EQ(a.error, zk::Code::invalid_state);
  a.enter();
  b.enter();
  bed.settle();
  EXPECT_EQ(a.entered + b.entered, 0);
  c.enter();
  bed.settle();
  EXPECT_EQ(a.entered + b.entered + c.entered, 3);
  EXPECT_TRUE(bed.exists("/d/ready"));
  a.leave();
  c.leave();
  bed.settle();
  EXPECT_EQ(a.left + c.left, 0);
  b.leave();
  bed.settle();
  EXPECT_EQ(a.left + b.left + c.left, 3);
  EXPECT_TRUE(bed.children("/d").empty());
}

// T-18
TEST_F(DoubleBarrierTest, AMemberThatDiesOrGivesUpBeforeTheStartDoesNotCount) {
  a.enter();
  b.enter();
  bed.settle();
  a.die();
  b.client.drop_request(wire::Opcode::multi);  // T-03.
  b.barrier.give_up({.code = zk::Code::deadline_exceeded});
  bed.advance(zk::Duration(2000));
  EXPECT_TRUE(bed.children("/d").empty());
  b.enter();
  c.enter();
  bed.settle();
  EXPECT_EQ(b.entered + c.entered, 0);
  a.client.restore();  // `a` enters again in its new session (T-05).
  EXPECT_TRUE(bed.run_until([&] { return a.entered + b.entered + c.entered == 3; }));
}

// Each member dies in turn, both before and after it has begun to leave (T-18).
TEST(DoubleBarrierDeath, TheOthersLeaveWithoutADeadMember) {
  for (std::size_t step = 0; step < 6; ++step) {
    testing::Testbed bed;
    std::array<BarrierMember, 3> all{BarrierMember(bed.connect()), BarrierMember(bed.connect()),
                                     BarrierMember(bed.connect())};
    std::ranges::for_each(all, &BarrierMember::enter);
    bed.settle();
    BarrierMember& dying = all.at(step % 3);
    BarrierMember& early = all.at((step + 1) % 3);
    BarrierMember& late = all.at((step + 2) % 3);
    early.leave();
    if (step >= 3) {
      dying.leave();
    }
    bed.settle();
    dying.die();
    bed.settle();
    EXPECT_EQ(early.left, 0) << step;
    late.leave();
    bed.settle();
    EXPECT_EQ(early.left + late.left, 2) << step;
    EXPECT_TRUE(bed.children("/d").empty()) << step;
  }
}

// T-18
TEST_F(DoubleBarrierTest, ALeftOverReadyAndARunningRoundLetNobodyIn) {
  bed.create("/d/ready");
  a.enter();
  bed.settle();
  EXPECT_EQ(a.entered, 0);
  b.enter();
  c.enter();
  bed.settle();
  BarrierMember late(bed.connect());
  late.enter();
  bed.settle();
  EXPECT_EQ(a.entered, 1);
  EXPECT_EQ(bed.children("/d").size(), 4U);
  a.die();
  b.die();
  c.die();
  bed.settle();
  EXPECT_EQ(late.entered, 0);
  EXPECT_EQ(bed.children("/d").size(), 1U);
  EXPECT_FALSE(bed.exists("/d/ready"));
}

// T-18, T-09
TEST_F(DoubleBarrierTest, ASlowLeaverDoesNotWaitForTheNextRound) {
  enter_all();
  // Make the member with the highest name the slow one, because the others would wait for the lowest.
  const std::vector<std::string> names = bed.children("/d");
  const std::int64_t highest = bed.get("/d/" + names.at(2))->stat.ephemeral_owner;
  std::array all{&a, &b, &c};
  std::ranges::partition(all, [&](BarrierMember* each) { return each->client.session().id() == highest; });
  all[0]->leave();
  bed.settle();
  all[0]->client.cut();
  all[1]->leave();
  all[2]->leave();
  bed.settle();
  BarrierMember other(bed.connect());
  all[1]->enter();
  all[2]->enter();
  other.enter();
  bed.settle();
  ASSERT_EQ(other.entered, 1);
  all[0]->client.restore();
  EXPECT_TRUE(bed.run_until([&] { return all[0]->left == 1; }));
  EXPECT_TRUE(bed.exists("/d/ready"));
}

// T-02, T-12
TEST(DoubleBarrierReplies, AnyReplyMayBeLost) {
  for (std::size_t skip = 0; skip < 4; ++skip) {
    testing::Testbed bed;
    std::array<BarrierMember, 3> all{BarrierMember(bed.connect()), BarrierMember(bed.connect()),
                                     BarrierMember(bed.connect())};
    for (BarrierMember& each : all) {
      each.client.drop_reply(wire::Opcode::multi, skip);
      each.enter();
    }
    bed.advance(zk::Duration(3000));
    EXPECT_EQ(bed.children("/d").size(), 4U) << skip;
    std::ranges::for_each(all, &BarrierMember::leave);
    bed.advance(zk::Duration(3000));
    EXPECT_EQ(all[0].left + all[1].left + all[2].left, 3) << skip;
    EXPECT_TRUE(bed.children("/d").empty()) << skip;
  }
}

// T-24
TEST_F(DoubleBarrierTest, AMemberIsToldOfItsLoss) {
  enter_all();
  a.client.expire();
  ASSERT_TRUE(bed.run_until([&] { return a.losses == 1; }));
  a.leave();
  EXPECT_EQ(a.error, zk::Code::lost);
  for (const std::string& name : bed.children("/d")) {
    bed.remove("/d/" + name);
  }
  EXPECT_EQ(b.losses + c.losses, 2);
}

}  // namespace
}  // namespace quorate::client::recipes
