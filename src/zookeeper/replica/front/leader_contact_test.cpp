// Reads that must see the newest state, and clients without a leader.

#include <gtest/gtest.h>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

using wire::Opcode;

std::string choose_level(std::string_view level) {
  return request_frame(-4, Opcode::auth, Body().number(0).text("quorate.read").buffer(level).bytes);
}

// A server whose read barriers the test answers.
struct Slow : Server {
  explicit Slow(const ServerOptions& options = {}) : Server(options) { barriers_are_kept = true; }

  void pass(std::size_t position) {
    end_barrier(barriers.at(position), true);
    run();
  }
  void refuse(std::size_t position) {
    end_barrier(barriers.at(position), false);
    run();
  }
};

Client reader(Server& server, std::string_view level, std::int32_t timeout_ms = 10000) {
  Client client = Client::with_session(server, timeout_ms);
  client.send(choose_level(level));
  server.run();
  const auto reply = client.take();
  EXPECT_TRUE(reply && reply->error == 0) << level;
  return client;
}

TEST(ReadBarrier, sync_waits_for_it) {
  Slow server;
  Client client = Client::with_session(server);
  client.post(Opcode::sync, Body().text("/a").bytes);
  server.run();
  EXPECT_TRUE(client.take_all().empty());
  ASSERT_EQ(server.barriers.size(), 1U);
  server.pass(0);
  const auto replies = client.take_all();
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies[0].error, 0);
}

TEST(ReadBarrier, reads_need_one_at_the_levels_that_promise_it) {
  for (const auto& [level, asked] : {std::pair{"session", std::size_t{0}}, std::pair{"linearizable", std::size_t{1}},
                                     std::pair{"lease", std::size_t{1}}}) {
    Slow server;
    Client client = reader(server, level);
    client.post(Opcode::get_data, watch_body("/zookeeper"));
    client.post(Opcode::get_children2, watch_body("/"));
    server.run();
    EXPECT_EQ(server.barriers.size(), asked) << level;
    if (asked > 0) {
      EXPECT_TRUE(client.take_all().empty()) << level;
      server.pass(0);
    }
    EXPECT_EQ(client.take_all().size(), 2U) << level;
  }
}

TEST(ReadBarrier, the_servers_level_is_that_of_who_chooses_none) {
  ServerOptions options;
  options.front.read_level = ReadLevel::linearizable;
  Slow server(options);
  Client client = Client::with_session(server);
  client.post(Opcode::exists, watch_body("/a"));
  server.run();
  EXPECT_EQ(server.barriers.size(), 1U);
}

TEST(ReadBarrier, all_reads_of_a_turn_share_one) {
  Slow server;
  std::vector<Client> clients;
  for (int i = 0; i < 5; ++i) {
    clients.push_back(reader(server, "linearizable"));
  }
  for (Client& client : clients) {
    client.post(Opcode::get_data, watch_body("/"));
    client.post(Opcode::get_data, watch_body("/zookeeper"));
  }
  server.run();
  ASSERT_EQ(server.barriers.size(), 1U);
  server.pass(0);
  for (Client& client : clients) {
    EXPECT_EQ(client.take_all().size(), 2U);
  }
  EXPECT_EQ(server.barriers.size(), 1U);
}

// what was committed before a read was asked for may be newer than the barrier that is under way.
TEST(ReadBarrier, a_read_that_came_later_waits_for_the_next_one) {
  Slow server;
  Client client = reader(server, "linearizable");
  client.post(Opcode::get_data, watch_body("/"));
  server.run();
  client.post(Opcode::get_data, watch_body("/"));
  server.pass(0);
  EXPECT_EQ(client.take_all().size(), 1U);
  ASSERT_EQ(server.barriers.size(), 2U);
  server.pass(1);
  EXPECT_EQ(client.take_all().size(), 1U);
}

TEST(ReadBarrier, what_follows_waits_and_other_connections_do_not) {
  Slow server;
  Client waits = reader(server, "linearizable");
  Client goes_on = Client::with_session(server);
  waits.post(Opcode::get_data, watch_body("/a"));
  const std::int32_t later = waits.post(Opcode::who_am_i);
  waits.post(Opcode::get_data, watch_body("/"));
  EXPECT_EQ(goes_on.call(Opcode::get_data, watch_body("/a")).error, -101);
  EXPECT_TRUE(waits.take_all().empty());
  server.pass(0);
  const auto replies = waits.take_all();
  ASSERT_EQ(replies.size(), 3U);
  EXPECT_EQ(replies[0].error, -101);
  EXPECT_EQ(replies[1].xid, later);
  EXPECT_EQ(replies[2].error, 0);
}

// Behind a write the barrier is asked for while the write is under way: one round trip, not two.
TEST(ReadBarrier, it_does_not_wait_for_the_writes_before_it) {
  Slow server;
  Client client = reader(server, "linearizable");
  server.set_disk_slow(true);
  client.post(Opcode::create, create_body("/a"));
  client.post(Opcode::get_data, watch_body("/a"));
  server.run();
  ASSERT_EQ(server.barriers.size(), 1U);
  server.pass(0);
  EXPECT_TRUE(client.take_all().empty());
  server.finish_disk();
  server.run();
  EXPECT_EQ(client.take_all().size(), 2U);
  EXPECT_EQ(server.barriers.size(), 1U);
}

TEST(ReadBarrier, a_refused_one_is_asked_for_again) {
  Slow server;
  Client client = reader(server, "linearizable");
  client.post(Opcode::get_data, watch_body("/"));
  server.run();
  server.refuse(0);
  EXPECT_TRUE(client.take_all().empty());
  ASSERT_EQ(server.barriers.size(), 2U);
  server.pass(1);
  EXPECT_EQ(client.take_all().size(), 1U);
}

TEST(ReadBarrier, who_waits_too_long_for_one_is_let_go) {
  Slow server;
  Client client = reader(server, "linearizable", 8000);
  client.post(Opcode::get_data, watch_body("/"));
  server.run();
  server.pass_ms(3900);
  EXPECT_FALSE(client.is_closed());
  server.pass_ms(200);
  EXPECT_TRUE(client.is_closed());
  EXPECT_EQ(server.fates[client.connection().slot].reason, CloseReason::no_leader);
  server.refuse(0);  // Nobody is left to ask for.
  EXPECT_EQ(server.barriers.size(), 1U);
}

TEST(ReadLevel, choosing_one_adds_no_credential) {
  Server server;
  Client client = Client::with_session(server);
  const std::string before = client.call(Opcode::who_am_i).body;
  client.send(choose_level("linearizable"));
  server.run();
  EXPECT_EQ(client.take_all().size(), 1U);
  EXPECT_EQ(client.call(Opcode::who_am_i).body, before);
}

// As for an unknown scheme (protocol 6.6): who asks for fresh reads must not get others unnoticed.
TEST(ReadLevel, an_unknown_one_fails_the_authentication) {
  for (const std::string_view level : {"", "Linearizable", "strict"}) {
    Server server;
    Client client = Client::with_session(server);
    client.send(choose_level(level));
    server.run();
    const auto reply = client.take();
    ASSERT_TRUE(reply.has_value());
    EXPECT_EQ(reply->error, -115);
    EXPECT_TRUE(client.is_closed());
  }
}

// a server that is behind is no reason to send a client away, if it catches up.
TEST(Handshake, a_client_that_has_seen_more_waits_for_the_server_to_catch_up) {
  Slow server;
  Client other = Client::with_session(server);
  Client client(server);
  client.send(
      connect_frame(10000, 0, std::string(16, '\0'), std::to_underlying(server.replica.tree().last_zxid()) + 1));
  server.run();
  EXPECT_FALSE(client.is_closed());
  EXPECT_FALSE(client.take_connected().has_value());
  other.create("/a");
  server.pass(0);
  EXPECT_TRUE(client.take_connected().has_value());
}

// it may have been created at another server a moment ago.
TEST(Handshake, an_unknown_session_is_refused_only_by_the_newest_state) {
  Slow server;
  Client client(server);
  client.send(connect_frame(10000, 0x0200000000000001, std::string(16, 'p')));
  server.run();
  EXPECT_FALSE(client.is_closed());
  server.pass(0);
  const auto refused = client.take_connected();
  ASSERT_TRUE(refused.has_value());
  EXPECT_EQ(refused->session, 0);
  EXPECT_TRUE(client.is_closed());
}

// half of the timeout is left to go on elsewhere; syncLimit bounds it for long ones.
TEST(LeaderContact, without_a_leader_sessions_are_let_go_in_time) {
  ServerOptions options;
  options.front.sync_limit_ms = 10000;
  Server server(options);
  const Client brief = Client::with_session(server, 6000);
  const Client lasting = Client::with_session(server, 40000);
  server.front.set_leader_contact(server.now);
  server.pass_ms(2900);
  EXPECT_FALSE(brief.is_closed());
  server.pass_ms(200);
  EXPECT_TRUE(brief.is_closed());
  EXPECT_EQ(server.fates[brief.connection().slot].reason, CloseReason::no_leader);
  server.pass_ms(6700);
  EXPECT_FALSE(lasting.is_closed());
  server.pass_ms(300);
  EXPECT_TRUE(lasting.is_closed());
}

TEST(LeaderContact, who_is_in_contact_keeps_its_clients) {
  Server server;
  const Client client = Client::with_session(server, 6000);
  for (int i = 0; i < 20; ++i) {
    server.front.set_leader_contact(server.now);
    server.pass_ms(1000);
    server.front.receive(client.connection(), request_frame(-2, Opcode::ping), server.now);
  }
  EXPECT_FALSE(client.is_closed());
}

TEST(LeaderContact, who_is_removed_lets_its_clients_go_at_once) {
  Server server;
  const Client client = Client::with_session(server, 40000);
  server.front.set_leader_contact(server.now);
  server.pass_ms(10);
  EXPECT_FALSE(client.is_closed());
  server.front.set_leader_contact(MonoTime{});
  server.pass_ms(10);
  EXPECT_TRUE(client.is_closed());
}

TEST(LeaderContact, without_a_leader_nobody_is_taken_in) {
  Server server;
  server.front.set_leader_contact(server.now);
  server.pass_ms(5100);
  Client early(server);
  early.send(connect_frame(10000));
  server.run();
  EXPECT_TRUE(early.is_closed());
  EXPECT_TRUE(early.raw_output().empty());
  server.front.set_leader_contact(server.now);
  Client later(server);
  later.send(connect_frame(10000));
  server.run();
  EXPECT_TRUE(later.take_connected().has_value());
}

}  // namespace
}  // namespace quorate::replica::testing
