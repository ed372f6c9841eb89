// Service without a leader, for clients that ask for it (protocol 8.7).

#include <gtest/gtest.h>
#include <string>
#include <utility>

#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

using wire::Opcode;

constexpr std::int32_t not_read_only = -119;

std::string asking_read_only(std::int64_t session = 0, std::string_view password = std::string(16, '\0')) {
  std::string frame = connect_frame(10000, session, password);
  frame.back() = 1;
  return frame;
}

struct Handshake {
  std::int64_t session = 0;
  std::string password;
  bool is_read_only = false;
};

// A server with a znode /a that has not heard of a leader for `silence_ms`.
struct CutOff : Server {
  explicit CutOff(std::int64_t silence_ms, bool serves_read_only = true, ReadLevel level = ReadLevel::session)
      : Server(options(serves_read_only, level)) {
    Client client = Client::with_session(*this);
    client.create("/a", "1");
    front.set_leader_contact(now);
    pass_ms(silence_ms);
  }
  static ServerOptions options(bool serves_read_only, ReadLevel level = ReadLevel::session) {
    ServerOptions options;
    options.front.read_level = level;
    options.front.serves_read_only = serves_read_only;
    return options;
  }
};

std::optional<Handshake> shake_hands(Server& server, Client& client, const std::string& frame) {
  client.send(frame);
  server.run();
  const auto payload = client.take_payload();
  if (!payload) {
    return std::nullopt;
  }
  wire::Reader reader(*payload);
  reader.read_int();
  reader.read_int();
  Handshake answer;
  answer.session = reader.read_long();
  answer.password = std::string(reader.read_buffer());
  answer.is_read_only = payload->back() == 1;
  return answer;
}

TEST(ReadOnly, a_client_that_asks_for_it_reads_without_a_leader_and_writes_nothing) {
  CutOff server(3000);
  Client client(server);
  const auto answer = shake_hands(server, client, asking_read_only());
  ASSERT_TRUE(answer);
  EXPECT_TRUE(answer->is_read_only);
  EXPECT_NE(answer->session, 0);
  EXPECT_EQ(client.call(Opcode::exists, watch_body("/a", true)).error, 0);
  EXPECT_EQ(client.create("/b").error, not_read_only);
  EXPECT_EQ(client.call(Opcode::multi, "nonsense").error, not_read_only) << "before it is decoded";
  EXPECT_EQ(client.call(Opcode::sync, Body().text("/a").bytes).error, not_read_only);
  EXPECT_EQ(client.call(Opcode::close_session).error, 0);
  EXPECT_TRUE(client.is_closed());
}

TEST(ReadOnly, reads_wait_for_no_leader_whatever_the_servers_level_is) {
  for (const ReadLevel level : {ReadLevel::linearizable, ReadLevel::lease}) {
    CutOff server(3000, true, level);
    server.barriers_are_kept = true;  // There is nobody to answer them.
    Client client(server);
    ASSERT_TRUE(shake_hands(server, client, asking_read_only()));
    client.post(Opcode::exists, watch_body("/a"));
    server.run();
    EXPECT_EQ(client.take_all().size(), 1U);
  }
}

TEST(ReadOnly, nobody_else_is_served_so_and_not_before_its_time) {
  CutOff server(3000);
  Client plain(server);
  EXPECT_EQ(shake_hands(server, plain, connect_frame(10000))->is_read_only, false);
  for (const auto& [silence_ms, is_enabled] :
       {std::pair{std::int64_t{500}, true}, std::pair{std::int64_t{3000}, false}}) {
    CutOff other(silence_ms, is_enabled);
    Client client(other);
    const auto answer = shake_hands(other, client, asking_read_only());
    EXPECT_FALSE(answer && answer->is_read_only) << silence_ms;
  }
}

TEST(ReadOnly, a_server_that_has_just_begun_looks_for_a_leader_first) {
  Server server(CutOff::options(true));
  server.front.set_leader_contact(MonoTime{});  // It has never heard of one.
  Client early(server);
  EXPECT_FALSE(shake_hands(server, early, asking_read_only()));
  EXPECT_TRUE(early.is_closed());
  server.pass_ms(3000);
  Client later(server);
  const auto answer = shake_hands(server, later, asking_read_only());
  EXPECT_TRUE(answer && answer->is_read_only);
}

TEST(ReadOnly, a_server_that_stood_still_keeps_its_sessions) {  // F-204
  CutOff server(3000);
  Client client(server);
  ASSERT_TRUE(shake_hands(server, client, asking_read_only()));
  server.now = after_ms(server.now, 1500);
  server.run();
  server.pass_ms(1000);
  EXPECT_EQ(client.call(Opcode::exists, watch_body("/a", false)).error, 0);
}

TEST(ReadOnly, its_session_can_be_resumed_with_its_password_alone) {
  CutOff server(3000);
  Client client(server);
  const auto first = shake_hands(server, client, asking_read_only());
  ASSERT_TRUE(first);
  Client again(server);
  EXPECT_EQ(shake_hands(server, again, asking_read_only(first->session, first->password))->session, first->session);
  Client thief(server);
  EXPECT_EQ(shake_hands(server, thief, asking_read_only(first->session))->session, 0);
  Client from_the_cluster(server);
  EXPECT_FALSE(shake_hands(server, from_the_cluster, asking_read_only(std::int64_t{1} << 56U)));
  EXPECT_TRUE(from_the_cluster.is_closed()) << "its session may go on elsewhere";
}

TEST(ReadOnly, it_ends_when_a_leader_is_back_or_the_client_is_silent) {
  CutOff server(3000);
  Client client(server);
  ASSERT_TRUE(shake_hands(server, client, asking_read_only()));
  server.pass_ms(9000);
  EXPECT_EQ(client.call(Opcode::exists, watch_body("/a")).error, 0);
  server.pass_ms(11000);
  EXPECT_TRUE(client.is_closed());
  Client other(server);
  ASSERT_TRUE(shake_hands(server, other, asking_read_only()));
  server.front.set_leader_contact(server.now);
  server.run();
  EXPECT_TRUE(other.is_closed());
}

}  // namespace
}  // namespace quorate::replica::testing
