#include "zookeeper/client/recipes/two_phase_commit.hpp"

#include <gtest/gtest.h>
#include <optional>

#include "zookeeper/client/testing/testbed.hpp"

namespace quorate::client::recipes {
namespace {

class TwoPhaseCommitTest : public ::testing::Test {
 protected:
  zk::Result<void> begin(const std::vector<std::string>& names = {"a", "b"}) {
    return bed.await<void>([&](auto done) { actor.begin(names, std::move(done)); });
  }
  zk::Result<void> vote(const std::string& name, zk::Decision decision) {
    return bed.await<void>([&](auto done) { actor.vote(name, decision, std::move(done)); });
  }
  zk::Result<zk::Decision> abort() {
    return bed.await<zk::Decision>([&](auto done) { actor.abort(std::move(done)); });
  }
  zk::Result<void> remove() {
    return bed.await<void>([&](auto done) { actor.remove(std::move(done)); });
  }
  void start_waiting() {
    waiter.wait([this](const zk::Result<zk::Decision>& result) { decided = result.value(); });
    bed.settle();
  }

  testing::Testbed bed;
  testing::TestClient& acting = bed.connect();
  testing::TestClient& waiting = bed.connect();
  TwoPhaseCommit actor{acting.session(), "/tx/1"};
  TwoPhaseCommit waiter{waiting.session(), "/tx/1"};
  std::optional<zk::Decision> decided;
};

TEST_F(TwoPhaseCommitTest, commits_when_all_agree) {  // TXN-01
  ASSERT_TRUE(begin());
  ASSERT_TRUE(vote("a", zk::Decision::commit));
  start_waiting();
  EXPECT_FALSE(decided);
  EXPECT_EQ(remove().error().code, zk::Code::invalid_state);
  waiting.expire();
  ASSERT_TRUE(vote("b", zk::Decision::commit));
  ASSERT_TRUE(bed.run_until([&] { return decided.has_value(); }));
  EXPECT_EQ(decided, zk::Decision::commit);
  EXPECT_EQ(abort().value(), zk::Decision::commit);
  EXPECT_TRUE(remove());
  EXPECT_FALSE(bed.exists("/tx/1"));
  EXPECT_TRUE(remove());
}

TEST_F(TwoPhaseCommitTest, one_refusal_aborts_without_the_other_votes) {  // TXN-01
  ASSERT_TRUE(begin());
  start_waiting();
  ASSERT_TRUE(vote("b", zk::Decision::abort));
  bed.settle();
  EXPECT_EQ(decided, zk::Decision::abort);
}

TEST_F(TwoPhaseCommitTest, a_missing_vote_blocks_until_somebody_aborts_and_a_late_one_changes_nothing) {  // TXN-01
  ASSERT_TRUE(begin());
  ASSERT_TRUE(vote("a", zk::Decision::commit));
  start_waiting();
  bed.advance(zk::Duration(60'000));
  EXPECT_FALSE(decided);
  waiting.pause();
  EXPECT_EQ(abort().value(), zk::Decision::abort);
  ASSERT_TRUE(vote("b", zk::Decision::commit));
  waiting.restore();
  ASSERT_TRUE(bed.run_until([&] { return decided.has_value(); }));
  EXPECT_EQ(decided, zk::Decision::abort);
}

TEST_F(TwoPhaseCommitTest, lost_replies_are_not_taken_for_conflicts) {  // T-02, T-12
  bed.create("/tx");
  acting.drop_reply(wire::Opcode::multi);
  EXPECT_TRUE(begin());
  EXPECT_EQ(begin().error().code, zk::Code::node_exists);
  acting.drop_reply(wire::Opcode::set_data);
  EXPECT_TRUE(vote("a", zk::Decision::commit));
  EXPECT_EQ(vote("a", zk::Decision::abort).error().code, zk::Code::invalid_state);
  acting.drop_reply(wire::Opcode::set_data);
  EXPECT_EQ(abort().value(), zk::Decision::abort);
}

TEST_F(TwoPhaseCommitTest, refuses_bad_names_and_leaves_other_znodes_alone) {
  EXPECT_EQ(begin({}).error().code, zk::Code::bad_arguments);
  EXPECT_EQ(begin({"a", "a"}).error().code, zk::Code::bad_arguments);
  EXPECT_EQ(begin({"a/b"}).error().code, zk::Code::bad_arguments);
  EXPECT_EQ(vote("a", zk::Decision::commit).error().code, zk::Code::no_node);
  bed.create("/tx/1", "precious");
  EXPECT_EQ(abort().error().code, zk::Code::bad_data);
  EXPECT_EQ(remove().error().code, zk::Code::bad_data);
  EXPECT_EQ(bed.get("/tx/1")->bytes, "precious");
}

}  // namespace
}  // namespace quorate::client::recipes
