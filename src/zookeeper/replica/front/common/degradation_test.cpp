// Tests the service that clients get at each degradation level (HA-04).

#include "zookeeper/replica/front/common/degradation.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

CloseReason reason_of_close(Server& server, const Client& client) {
  server.run();
  const auto fate = server.fates.find(client.connection().slot);
  return fate == server.fates.end() ? CloseReason::none : fate->second.reason;
}

TEST(Degradation, names_are_read_back) {
  for (const Degradation level :
       {Degradation::normal, Degradation::no_new_sessions, Degradation::read_only, Degradation::drained}) {
    EXPECT_EQ(parse_degradation(describe(level)), level);
  }
  EXPECT_EQ(parse_degradation("Drained"), std::nullopt);
}

TEST(Degradation, without_new_sessions_existing_ones_still_write) {
  Server server;
  Client old = Client::with_session(server);
  server.front.set_degradation(Degradation::no_new_sessions);
  Client fresh(server);
  fresh.send(connect_frame(10000));
  EXPECT_EQ(reason_of_close(server, fresh), CloseReason::degraded);
  EXPECT_EQ(old.create("/a").error, 0);
}

TEST(Degradation, a_refused_write_is_answered_after_those_in_flight) {
  Server server;
  Client client = Client::with_session(server);
  const std::int32_t accepted = client.post(wire::Opcode::create, create_body("/a", "", 0));
  server.front.serve(server.mail, server.now);
  for (const Submission& write : server.take_writes()) {
    ASSERT_TRUE(server.replica.submit(0, write));
  }
  server.front.set_degradation(Degradation::read_only);
  const std::int32_t refused = client.post(wire::Opcode::create, create_body("/b", "", 0));
  server.run();
  const std::vector<Reply> replies = client.take_all();
  ASSERT_EQ(replies.size(), 2U);
  EXPECT_EQ(std::pair(replies[0].xid, replies[0].error), std::pair(accepted, 0));
  EXPECT_EQ(std::pair(replies[1].xid, replies[1].error), std::pair(refused, -119));
  EXPECT_EQ(client.call(wire::Opcode::close_session).error, 0);
}

TEST(Degradation, draining_disconnects_and_keeps_the_session) {
  Server server;
  const Client client = Client::with_session(server);
  server.front.set_degradation(Degradation::drained);
  EXPECT_EQ(reason_of_close(server, client), CloseReason::degraded);
  EXPECT_EQ(server.replica.tree().sessions().size(), 1U);
  server.front.set_degradation(Degradation::normal);
  EXPECT_EQ(Client::with_session(server).create("/a").error, 0);
}

}  // namespace
}  // namespace quorate::replica::testing
