// A whole server with several loops for its clients (design chapters 4 and 9): what one loop is told of another's
// clients, and in which order. Under TSan, too.

#include <cstdint>
#include <gtest/gtest.h>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "programs/server/testing/raw_client.hpp"

namespace quorate::server {
namespace {

using namespace testing;

constexpr std::size_t loops = 3;

Config with_loops() {
  Config config;
  config.client_loops = loops;
  config.four_letter_words = {"*"};
  config.snapshot_entries = 100;  // The walk goes on beside the reads.
  return config;
}

std::string get_and_watch(std::int32_t xid, std::string_view path) {
  return frame(int32(xid) + int32(4) + text(path) + std::string(1, '\1'));
}
std::string word(const Running& running, std::string_view name) {
  Client client(running.port());
  client.send(std::string(name));
  return client.rest();
}

std::vector<std::unique_ptr<Client>> clients_of_all_loops(const Running& running) {
  std::vector<std::unique_ptr<Client>> clients;
  for (std::size_t number = 0; number < 2 * loops; ++number) {
    clients.push_back(std::make_unique<Client>(running.port()));
    EXPECT_NE(clients.back()->handshake(), 0);
  }
  return clients;
}

// Protocol 7.5, I-204: whoever watches hears of a change before it sees it, on whichever loop the change came in.
TEST(client_loops, an_event_comes_before_the_data_that_it_announces) {
  Running running(with_loops());
  const auto clients = clients_of_all_loops(running);
  Client& writer = *clients.front();
  writer.send(create_request(1, "/watched", "0"));
  ASSERT_EQ(writer.error(), 0);
  constexpr std::int32_t changes = 400;
  std::vector<std::string> seen(clients.size(), text("0"));
  for (std::int32_t change = 1; change <= changes; ++change) {
    writer.send(set_request(change, "/watched", std::to_string(change)));
    for (std::size_t number = 1; number < clients.size(); ++number) {
      clients[number]->send(get_and_watch(change, "/watched"));
      bool is_told = change == 1;
      std::optional<std::string> answer = clients[number]->frame();
      for (; answer && read_int32(*answer, 0) == -1; answer = clients[number]->frame()) {
        is_told = true;
      }
      ASSERT_TRUE(answer);
      const std::string data = answer->substr(16, 4 + static_cast<std::size_t>(read_int32(*answer, 16)));
      ASSERT_TRUE(is_told || data == seen[number]) << "change " << change << " was seen before it was told";
      seen[number] = data;
    }
    ASSERT_EQ(writer.error(), 0);
  }
}

// What is refused before it has a number is answered in its place among the others, though it is known sooner.
TEST(client_loops, refused_writes_are_answered_in_order) {
  Config config = with_loops();
  config.tree_bytes_max = 1U << 20;
  Running running(config);
  Client client(running.port());
  ASSERT_NE(client.handshake(), 0);
  client.send(create_request(1, "/small", "x"));
  ASSERT_EQ(client.error(), 0);
  int refused = 0;
  for (std::int32_t xid = 2; xid < 1500; xid += 3) {
    // A set that replaces goes on when there is no more memory.
    client.send(set_request(xid, "/small", "y") +
                create_request(xid + 1, "/large" + std::to_string(xid), std::string(4000, 'x')) +
                set_request(xid + 2, "/small", "z"));
    for (std::int32_t next = xid; next < xid + 3; ++next) {
      const std::optional<std::string> answer = client.frame();
      ASSERT_TRUE(answer);
      ASSERT_EQ(read_int32(*answer, 0), next);
      const std::int32_t error = read_int32(*answer, 12);
      ASSERT_TRUE(error == 0 || (error == -1 && next == xid + 1)) << next << ": " << error;
      refused += error == -1 ? 1 : 0;
    }
  }
  EXPECT_GT(refused, 100);
}

TEST(client_loops, words_speak_of_the_clients_of_all) {
  Running running(with_loops());
  const auto clients = clients_of_all_loops(running);
  for (const auto& client : clients) {
    client->send(get_and_watch(1, "/zookeeper"));
    ASSERT_EQ(client->error(), 0);
  }
  const std::string figures = word(running, "mntr");
  EXPECT_NE(figures.find("zk_num_alive_connections\t7\n"), std::string::npos) << figures;
  EXPECT_NE(figures.find("zk_watch_count\t6\n"), std::string::npos) << figures;
  EXPECT_EQ(word(running, "wchs").substr(0, 13), "6 connections");
  const std::string connections = word(running, "cons");
  EXPECT_EQ(std::ranges::count(connections, '\n'), 8) << connections;
  EXPECT_EQ(word(running, "srst"), "Server stats reset.\n");
}

// the main loop hears of them, however often they speak.
TEST(client_loops, sessions_live_as_long_as_their_clients_speak) {
  Config config = with_loops();
  config.tick_ms = 100;
  config.min_session_timeout_ms = config.max_session_timeout_ms = 700;
  Running running(config);
  const auto clients = clients_of_all_loops(running);
  Client& writer = *clients.front();
  writer.send(create_request(1, "/a", "x"));
  ASSERT_EQ(writer.error(), 0);
  const MonoTime end = after_ms(net::monotonic_now(), 3000);
  for (std::int32_t xid = 2; net::monotonic_now() < end; ++xid) {
    for (const auto& client : clients) {
      client->send(set_request(xid, "/a", "y"));
    }
    for (const auto& client : clients) {
      ASSERT_EQ(client->error(), 0) << xid;
    }
  }
}

// Read barriers, closed sessions, and a stop in the middle of it all.
TEST(client_loops, what_was_acknowledged_is_there_after_a_stop_under_load) {
  Running running(with_loops());
  std::int32_t acknowledged = 0;
  {
    const auto clients = clients_of_all_loops(running);
    for (std::int32_t number = 0; number < 300; ++number) {
      Client& client = *clients[static_cast<std::size_t>(number) % clients.size()];
      client.send(create_request(2 * number + 1, "/a" + std::to_string(number), "x"));
      client.send(frame(int32(2 * number + 2) + int32(9) + text("/")));  // sync
      ASSERT_EQ(client.error(), 0);
      ASSERT_EQ(client.error(), 0);
      ++acknowledged;
    }
    for (const auto& client : clients) {
      client->send(create_request(1, "/last", "x"));
    }
    EXPECT_EQ(running.stop(), ExitCode::stopped);
  }
  running.start();
  Client client(running.port());
  ASSERT_NE(client.handshake(), 0);
  for (std::int32_t number = 0; number < acknowledged; ++number) {
    client.send(get_request(number + 1, "/a" + std::to_string(number)));
    ASSERT_EQ(client.error(), 0) << number;
  }
}

}  // namespace
}  // namespace quorate::server
