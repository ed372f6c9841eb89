// Clients that have seen a higher zxid than the whole cluster.

#include "zookeeper/replica/front/requests/stranded_clients.hpp"

#include <gtest/gtest.h>
#include <string>

#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

constexpr std::int64_t zxid_of_the_past = 1'000'000;

// Tries once to resume `session` with a timeout of 10 s, and returns the outcome.
std::string attempt_from_the_past(Server& server, const Connected& session) {
  Client client(server);
  client.send(connect_frame(10000, session.session, session.password, zxid_of_the_past));
  server.run();
  if (const std::optional<Connected> answer = client.take_connected()) {
    return answer->timeout_ms == 0 ? "expired" : "resumed";
  }
  return client.is_closed() ? "closed" : "waiting";
}

TEST(StrandedClientsTest, are_told_after_their_timeout_even_if_their_id_is_in_use_again) {
  Server server;
  Client newcomer = Client::with_session(server, 40000);
  const Connected old{.session = newcomer.session.session, .password = std::string(16, 'p')};
  server.pass_ms(15000);
  EXPECT_EQ(attempt_from_the_past(server, old), "closed") << "the cluster's age does not count";
  server.pass_ms(9500);
  EXPECT_EQ(attempt_from_the_past(server, old), "closed");
  server.pass_ms(500);
  EXPECT_EQ(attempt_from_the_past(server, old), "expired");
  EXPECT_EQ(newcomer.create("/untouched").error, 0);
}

TEST(StrandedClientsTest, a_session_that_an_older_copy_has_must_expire_there_first) {
  Server server;
  const Connected session = Client::with_session(server, 20000).session;
  EXPECT_EQ(attempt_from_the_past(server, session), "closed");
  server.pass_ms(15000);
  EXPECT_EQ(attempt_from_the_past(server, session), "closed");
  server.pass_ms(10000);
  EXPECT_EQ(attempt_from_the_past(server, session), "expired");
}

TEST(StrandedClientsTest, a_server_that_may_lag_expires_nobody) {
  Server server;
  const Connected old{.session = 77, .password = std::string(16, 'p')};
  EXPECT_EQ(attempt_from_the_past(server, old), "closed");
  server.barriers_are_kept = true;
  server.pass_ms(20000);
  EXPECT_EQ(attempt_from_the_past(server, old), "waiting");
  server.front.set_leader_contact(MonoTime{});
  EXPECT_EQ(attempt_from_the_past(server, old), "closed");
}

TEST(StrandedClientsTest, a_client_that_was_served_elsewhere_or_stayed_away_starts_again) {
  StrandedClients clients;
  const SessionId session{7};
  EXPECT_FALSE(clients.is_overdue(session, Zxid{50}, 1000, after_ms({}, 1)));
  EXPECT_FALSE(clients.is_overdue(session, Zxid{51}, 1000, after_ms({}, 5000)));
  EXPECT_TRUE(clients.is_overdue(session, Zxid{51}, 1000, after_ms({}, 65'000)));
  EXPECT_FALSE(clients.is_overdue(session, Zxid{51}, 1000, after_ms({}, 66'000 + StrandedClients::memory_ms)));
}

TEST(StrandedClientsTest, memory_is_bounded_and_clients_beyond_it_are_told_too) {
  StrandedClients clients;
  for (std::int64_t id = 1; id < std::int64_t{StrandedClients::records_max} + 100; ++id) {
    ASSERT_FALSE(clients.is_overdue(SessionId{id}, Zxid{50}, 1000, after_ms({}, 1)));
  }
  EXPECT_EQ(clients.size(), StrandedClients::records_max);
  EXPECT_TRUE(clients.is_overdue(SessionId{StrandedClients::records_max + 50}, Zxid{50}, 1000, after_ms({}, 1001)));
  clients.forget_old(after_ms({}, 2000 + StrandedClients::memory_ms));
  EXPECT_EQ(clients.size(), 0U);
}

}  // namespace
}  // namespace quorate::replica::testing
