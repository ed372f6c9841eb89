#include "zookeeper/replica/sessions/session_renewals.hpp"

#include <cstdint>
#include <gtest/gtest.h>
#include <variant>
#include <vector>

#include "zookeeper/replica/testing/cluster.hpp"
#include "zookeeper/wire/entry/session_touches.hpp"

namespace quorate::replica::testing {
namespace {

// W-204
class Renewals : public ::testing::Test {
 protected:
  SessionRenewals::Round ask(unsigned server) {
    return cluster.replica(server).renewals().ask(session, {}, cluster.server(server).now);
  }
  bool is_confirmed(unsigned server, SessionRenewals::Round round) {
    return cluster.replica(server).renewals().is_confirmed(session, round);
  }
  Index last_index() { return cluster.replica(leader).core().log().last().index; }

  Cluster cluster{3};
  const unsigned leader = cluster.settle();
  const unsigned follower = cluster.follower();
  const Client client = Client::with_session(cluster.server(leader), 4000);
  const SessionId session{client.session.session};
};

TEST_F(Renewals, keep_a_session_alive_from_any_server_without_an_entry) {
  const Index before = last_index();
  for (unsigned turn = 0; turn < 6; ++turn) {
    const unsigned server = 1 + (turn % 3);
    const SessionRenewals::Round round = ask(server);
    cluster.run_ms(3000);
    EXPECT_TRUE(is_confirmed(server, round)) << turn;
  }
  EXPECT_EQ(last_index(), before);
}

TEST_F(Renewals, are_not_confirmed_by_an_earlier_answer) {
  const SessionRenewals::Round first = ask(follower);
  cluster.run_ms(10);
  cluster.copies = [](const Packet& packet) {
    return std::holds_alternative<formats::ApplicationMessage>(packet.message) ? 0U : 1U;
  };
  const SessionRenewals::Round lost = ask(follower);
  cluster.run_ms(10);
  EXPECT_TRUE(is_confirmed(follower, first));
  EXPECT_FALSE(is_confirmed(follower, lost));
}

TEST_F(Renewals, of_many_short_sessions_are_forgotten_long_before_the_limit) {
  const SessionRenewals::Round old = ask(follower);
  cluster.run_ms(1500);
  ASSERT_TRUE(is_confirmed(follower, old));
  SessionRenewals& renewals = cluster.replica(follower).renewals();
  wire::SessionRenewal answer{
      .asker = NodeId{follower}, .term = old.term, .round = raw(cluster.server(follower).now), .sessions = {}};
  for (std::int64_t id = 1; id <= 3000; ++id) {
    answer.sessions.push_back(SessionId{id});
  }
  const Blob bytes = wire::encode_renewal(answer);
  ASSERT_TRUE(renewals.receive(wire::decode_session_touches(bytes.view()).value(), MonoTime{}));
  EXPECT_FALSE(is_confirmed(follower, old));
  for (const SessionId recent : answer.sessions) {
    ASSERT_TRUE(renewals.is_confirmed(recent, {.term = answer.term, .number = answer.round}));
  }
}

TEST_F(Renewals, are_refused_once_the_expiry_is_in_the_log) {
  const Index before = last_index();
  cluster.run_until([&] { return last_index() > before; });
  cluster.copies = [](const Packet& packet) {
    return std::holds_alternative<formats::ApplicationMessage>(packet.message) ? 1U : 0U;
  };
  const SessionRenewals::Round there = ask(follower);
  const SessionRenewals::Round here = ask(leader);
  cluster.run_ms(10);
  ASSERT_NE(cluster.replica(leader).tree().sessions().find(session), nullptr);
  EXPECT_FALSE(is_confirmed(follower, there));
  EXPECT_FALSE(is_confirmed(leader, here));
}

TEST_F(Renewals, do_not_count_in_a_later_term) {
  const SessionRenewals::Round round = ask(follower);
  cluster.run_ms(10);
  ASSERT_TRUE(is_confirmed(follower, round));
  cluster.kill(leader);
  cluster.run_until([&] { return cluster.leader() != 0; });
  EXPECT_FALSE(is_confirmed(follower, round));
}

TEST(RenewalFormat, is_a_list_of_touches_to_an_older_leader) {
  const Blob bytes =
      wire::encode_renewal({.asker = node_id(0), .term = Term{1}, .round = 7, .sessions = {SessionId{9}}});
  const auto ids = wire::decode_session_touches(bytes.view());
  ASSERT_TRUE(ids);
  EXPECT_EQ(*ids, (std::vector{SessionId{INT64_MIN}, SessionId{-1}, SessionId{-2}, SessionId{-8}, SessionId{9}}));
  EXPECT_EQ(wire::renewal_in(*ids).value_or(wire::SessionRenewal()).asker, node_id(0));
}

}  // namespace
}  // namespace quorate::replica::testing
