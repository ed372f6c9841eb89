// The hold on locks in a new cluster.

#include "zookeeper/replica/common/lock_hold.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

TEST(LockHold, an_ephemeral_create_waits_with_its_session_until_the_hold_ends) {
  Server server;
  ASSERT_EQ(server.replica.tree().put_back_session({.id = lock_hold_session, .timeout_ms = -60'000}), tree::Status::ok);
  Client waiter = Client::with_session(server);
  Client other = Client::with_session(server);
  waiter.post(wire::Opcode::exists, watch_body("/lock"));
  waiter.post(wire::Opcode::create, create_body("/lock", "", 1));
  waiter.send(request_frame(-2, wire::Opcode::ping));
  server.run();
  const std::vector<Reply> early = waiter.take_all();
  ASSERT_EQ(early.size(), 2U);
  EXPECT_EQ(early.back().xid, -2);
  EXPECT_EQ(other.create("/plain").error, 0);
  EXPECT_FALSE(server.replica.tree().find("/lock"));

  ASSERT_TRUE(server.replica.close_for_operator(lock_hold_session, {}));
  server.run();
  const std::vector<Reply> late = waiter.take_all();
  ASSERT_EQ(late.size(), 1U);
  EXPECT_EQ(late.front().error, 0);
  EXPECT_TRUE(server.replica.tree().find("/lock"));
}

}  // namespace
}  // namespace quorate::replica::testing
