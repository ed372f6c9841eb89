// Clients that do not read, or slowly, or only after they have said everything (protocol 8.2, S-203).

#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "zookeeper/replica/front/connections/connection.hpp"
#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

using wire::Opcode;

// A bound on what waits of a connection: a frame, and what follows it in a block.
void bound_input(ServerOptions& options) {
  options.front.frame_bytes_max = 1200;
  options.front.pipeline_bytes_max = 0;
}

TEST(Readers, a_reader_that_does_not_read_is_not_served_further) {  // S-203
  ServerOptions options;
  options.front.outgoing_bytes_pause = 10000;
  bound_input(options);
  Server server(options);
  Client client = Client::with_session(server);
  client.create("/a", std::string(1000, 'x'));
  server.reads_output = false;
  for (int i = 0; i < 100; ++i) {
    client.post(Opcode::get_data, watch_body("/a"));
  }
  server.run();
  const std::size_t queued = server.front.outgoing(client.connection()).size();
  EXPECT_GT(queued, 10000U);
  EXPECT_LT(queued, 12500U);
  EXPECT_FALSE(server.front.wants_input(client.connection()));
  server.reads_output = true;
  client.post(Opcode::get_data, watch_body("/a"));  // Something to wake the harness with.
  for (int i = 0; i < 20; ++i) {
    server.front.sent(client.connection(), server.front.outgoing(client.connection()).size());
    server.run();
  }
  EXPECT_TRUE(server.front.wants_input(client.connection()));
  EXPECT_EQ(server.front.stats().since_reset.traffic.packets_sent, 1U + 1 + 101);
}

TEST(Readers, who_does_not_read_and_speaks_keeps_its_session) {  // Protocol 8.2
  for (const bool speaks : {true, false}) {
    ServerOptions options;
    options.front.outgoing_bytes_pause = 10000;
    bound_input(options);
    Server server(options);
    Client client = Client::with_session(server, 4000);
    const SessionId session{client.session.session};
    client.create("/a", std::string(1000, 'x'));
    server.reads_output = false;
    for (int i = 0; i < 100; ++i) {
      client.post(Opcode::get_data, watch_body("/a"));
    }
    server.run();
    ASSERT_FALSE(server.front.wants_input(client.connection()));
    for (int second = 0; second < 10; ++second) {
      server.pass_ms(1000);
      if (speaks) {
        server.front.heard(client.connection(), server.now);
      }
    }
    EXPECT_EQ(server.replica.tree().sessions().find(session) != nullptr, speaks);
  }
}

TEST(Readers, who_says_all_before_reading_anything_is_heard_to_the_end) {  // Protocol 8.2
  ServerOptions options;
  options.front.outgoing_bytes_pause = 10000;
  Server server(options);
  Client client = Client::with_session(server, 4000);
  client.create("/a", std::string(1000, 'x'));
  server.reads_output = false;
  for (int i = 0; i < 20000; ++i) {  // 500 KB of requests, 20 MB of answers.
    ASSERT_TRUE(server.front.wants_input(client.connection()));
    client.post(Opcode::get_data, watch_body("/a"));
  }
  for (int second = 0; second < 10; ++second) {
    client.post(Opcode::ping);
    server.pass_ms(1000);
  }
  ASSERT_FALSE(client.is_closed());
  server.reads_output = true;
  server.front.sent(client.connection(), server.front.outgoing(client.connection()).size());
  server.run(3000);
  EXPECT_EQ(server.front.stats().since_reset.traffic.packets_sent, 1U + 1 + 20010);
}

TEST(Readers, requests_that_wait_fill_no_more_than_all_may_have) {  // S-203
  ServerOptions options;
  options.front.outgoing_bytes_pause = 1000;
  options.front.queued_bytes_max = 50000;
  Server server(options);
  Client greedy = Client::with_session(server);
  Client modest = Client::with_session(server);
  greedy.create("/a", std::string(2000, 'x'));
  server.reads_output = false;
  std::size_t sent = 0;
  for (; sent < 5000 && server.front.wants_input(greedy.connection()); ++sent) {
    greedy.post(Opcode::get_data, watch_body("/a"));
    server.run(1);
  }
  EXPECT_GT(sent, 1000U);
  EXPECT_LT(sent, 3000U);
  ASSERT_TRUE(server.front.wants_input(modest.connection()));
  modest.post(Opcode::get_data, watch_body("/a"));
  server.run();
  EXPECT_GT(server.front.outgoing(modest.connection()).size(), 2000U);
  EXPECT_TRUE(server.front.wants_input(modest.connection()));
  modest.post(Opcode::get_data, watch_body("/a"));
  server.run();
  EXPECT_FALSE(server.front.wants_input(modest.connection()));
  greedy.hang_up();  // What it had makes room for others.
  EXPECT_TRUE(server.front.wants_input(modest.connection()));
}

TEST(Readers, who_hangs_while_others_fill_all_room_expires) {  // Protocol 8.2, S-203
  ServerOptions options;
  options.front.outgoing_bytes_pause = 3000;
  options.front.queued_bytes_max = 50000;
  Server server(options);
  Client greedy = Client::with_session(server, 40000);
  Client hung = Client::with_session(server, 4000);
  const SessionId session{hung.session.session};
  greedy.create("/a", std::string(2000, 'x'));
  server.reads_output = false;
  hung.post(Opcode::get_data, watch_body("/a"));
  server.run();
  while (server.front.wants_input(greedy.connection())) {
    greedy.post(Opcode::get_data, watch_body("/a"));
    server.run(1);
  }
  hung.post(Opcode::get_data, watch_body("/a"));
  hung.post(Opcode::get_data, watch_body("/a"));
  server.run();
  ASSERT_FALSE(server.front.wants_input(hung.connection()));
  server.pass_ms(2000);
  greedy.hang_up();
  server.pass_ms(6200);
  EXPECT_EQ(server.replica.tree().sessions().find(session), nullptr);
}

TEST(Readers, a_reader_that_never_reads_its_events_is_cut_off) {  // F-601, S-203
  ServerOptions options;
  options.front.outgoing_bytes_max = 5000;
  Server server(options);
  Client slow = Client::with_session(server);
  Client writer = Client::with_session(server);
  slow.call(Opcode::add_watch, Body().text("/").number(1).bytes);
  server.reads_output = false;
  for (int i = 0; i < 200; ++i) {
    writer.post(Opcode::create, create_body("/n" + std::to_string(i)));
    server.run(1);
    if (!slow.is_closed()) {
      EXPECT_LT(server.front.outgoing(slow.connection()).size(), 5100U);
    }
    server.front.sent(writer.connection(), server.front.outgoing(writer.connection()).size());
  }
  EXPECT_TRUE(slow.is_closed());
  EXPECT_TRUE(server.closed[slow.connection().slot]);  // Aborted.
  EXPECT_FALSE(writer.is_closed());
  EXPECT_EQ(server.front.stats().slow_readers_closed, 1U);
}

TEST(Readers, what_a_cut_off_reader_sent_last_is_not_executed) {  // S-203, R-902
  ServerOptions options;
  options.front.outgoing_bytes_max = 25;
  Server server(options);
  Client client = Client::with_session(server);
  const SessionId session{client.session.session};
  server.reads_output = false;
  server.replica.node().disk().set_disk_space(node::DiskSpace::low);
  for (int i = 0; i < 5; ++i) {  // Refused: the third refusal is one too many for who does not read.
    client.post(Opcode::create, create_body("/n"));
  }
  FrontOutput output;
  FrontNews refusals;
  (void)server.front.serve(server.mail, server.now);
  server.front.take_output(output, {});
  server.replica.take(0, output, refusals);
  client.post(Opcode::close_session);  // This would go on with a full disk.
  (void)server.front.serve(server.mail, server.now);
  server.front.take_news(refusals);
  server.turn();
  EXPECT_TRUE(client.is_closed());
  server.run();
  EXPECT_NE(server.replica.tree().sessions().find(session), nullptr);
}

TEST(Readers, a_queue_of_bytes_gives_large_buffers_back) {
  ByteQueue queue;
  queue.bytes().assign(1U << 20, 'x');
  queue.consume(queue.size());
  queue.tidy();
  EXPECT_LT(queue.bytes().capacity(), 1U << 10);
  queue.bytes().assign(1U << 20, 'x');
  queue.release();
  EXPECT_TRUE(queue.empty());
  EXPECT_LT(queue.bytes().capacity(), 1U << 10);
}

TEST(Readers, a_long_queue_leaves_in_pieces_and_in_order) {
  OutputQueue queue;
  std::string all;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    const std::string reply(300'000, letter);
    queue.bytes() += reply;
    queue.end_reply();
    all += reply;
  }
  EXPECT_EQ(queue.size(), all.size());
  EXPECT_LT(queue.view().size(), 2'000'000U);
  std::string taken;
  while (!queue.empty()) {
    const ByteView piece = queue.view().substr(0, 70'000);
    taken += piece;
    queue.consume(piece.size());
    EXPECT_EQ(queue.size(), all.size() - taken.size());
  }
  EXPECT_EQ(taken, all);
  queue.bytes() += "last";
  EXPECT_EQ(queue.view(), "last");
  queue.release();
  EXPECT_TRUE(queue.empty());
}

TEST(Readers, one_large_reply_is_no_reason_to_close) {
  ServerOptions options;
  options.front.outgoing_bytes_max = 5000;
  Server server(options);
  Client client = Client::with_session(server);
  client.create("/a", std::string(100'000, 'x'));
  EXPECT_EQ(client.call(Opcode::get_data, watch_body("/a")).body.size(), 4U + 100'000 + 68);
}

TEST(Readers, an_event_does_not_cut_off_who_reads_a_large_reply) {
  ServerOptions options;
  options.front.outgoing_bytes_max = 5000;
  Server server(options);
  Client client = Client::with_session(server);
  Client writer = Client::with_session(server);
  client.create("/a", std::string(100'000, 'x'));
  server.reads_output = false;
  client.post(Opcode::get_data, watch_body("/a", true));
  server.run();
  writer.post(Opcode::set_data, set_body("/a", "y"));
  server.run();
  EXPECT_EQ(server.front.stats().slow_readers_closed, 0U);
  EXPECT_GT(server.front.outgoing(client.connection()).size(), 100'000U);
}

// They pass a request that takes long; with the connection, what they stand in would go.
TEST(Readers, pings_that_nobody_takes_the_answers_of_wait) {
  ServerOptions options;
  options.front.outgoing_bytes_pause = 100;
  options.front.outgoing_bytes_max = 1000;
  Server server(options);
  Client client = Client::with_session(server);
  server.set_disk_slow(true);
  client.post(Opcode::reconfig, Body().buffer("").buffer("3").buffer("").wide(-1).bytes);
  server.turn();
  server.reads_output = false;
  for (int i = 0; i < 200; ++i) {
    client.post(Opcode::ping);
  }
  server.turn();
  EXPECT_EQ(server.front.stats().slow_readers_closed, 0U);
  server.set_disk_slow(false);
  constexpr std::size_t answer_bytes = 20;
  std::size_t answers = 0;
  while (const std::size_t bytes = server.front.outgoing(client.connection()).size()) {
    answers += bytes / answer_bytes;
    server.front.sent(client.connection(), bytes);
    server.run();
  }
  EXPECT_EQ(answers, 201U);
}

TEST(Readers, when_much_waits_to_be_read_only_those_with_nothing_waiting_are_served) {  // S-203
  ServerOptions options;
  options.front.queued_bytes_max = 15200;
  Server server(options);
  Client first = Client::with_session(server);
  Client second = Client::with_session(server);
  Client quiet = Client::with_session(server);
  first.create("/a", std::string(10000, 'x'));
  server.reads_output = false;
  const auto queued = [&server](const Client& client) { return server.front.outgoing(client.connection()).size(); };
  for (int i = 0; i < 10; ++i) {
    first.post(Opcode::get_data, watch_body("/a"));
    second.post(Opcode::get_data, watch_body("/a"));
  }
  server.run();
  EXPECT_LT(queued(first) + queued(second), 40000U);
  quiet.post(Opcode::get_data, watch_body("/a"));
  quiet.post(Opcode::get_data, watch_body("/a"));
  server.run();
  EXPECT_GT(queued(quiet), 10000U);
  EXPECT_LT(queued(quiet), 11000U);
  first.hang_up();  // What waited for it waits no more.
  server.reads_output = true;
  for (int i = 0; i < 20; ++i) {
    for (const Client* client : {&second, &quiet}) {
      server.front.sent(client->connection(), queued(*client));
    }
    server.run();
  }
  server.front.for_each_connection([&](const ConnectionInfo& info) {
    EXPECT_EQ(info.traffic.packets_sent, info.watcher == quiet.connection().slot ? 1U + 2 : 1U + 10);
  });
}

TEST(Readers, one_reply_each_for_many_who_do_not_read_is_bounded_too) {  // S-203
  ServerOptions options;
  options.front.queued_bytes_max = 50000;
  Server server(options);
  std::vector<Client> clients;
  for (int i = 0; i < 30; ++i) {
    clients.push_back(Client::with_session(server, 30000));
  }
  Client writer = Client::with_session(server, 30000);
  writer.create("/a", std::string(10000, 'x'));
  server.reads_output = false;
  const auto queued = [&] {
    std::size_t sum = 0;
    for (const Client& client : clients) {
      sum += client.is_closed() ? 0 : server.front.outgoing(client.connection()).size();
    }
    return sum;
  };
  for (Client& client : clients) {
    client.post(Opcode::get_data, watch_body("/a"));
  }
  server.run();
  EXPECT_GT(queued(), 200'000U);
  EXPECT_LT(queued(), 225'000U);
  server.pass_ms(12'000);  // Those who take nothing go, and make room for the next ones.
  EXPECT_GE(server.front.stats().slow_readers_closed, 6U);
  server.run();
  EXPECT_LT(queued(), 225'000U);
  server.reads_output = true;
  for (const Client& client : clients) {
    server.front.sent(client.connection(), server.front.outgoing(client.connection()).size());
  }
  server.run();
  EXPECT_EQ(writer.call(Opcode::exists, watch_body("/a")).error, 0);
}

// A few lists are four times what may wait: nobody else is served then, and reading a little now and then is no
// silence.
TEST(Readers, who_reads_slowly_while_all_others_wait_is_closed) {  // S-203
  ServerOptions options;
  options.front.queued_bytes_max = 50'000;
  Server server(options);
  const auto queued = [&server](const Client& client) { return server.front.outgoing(client.connection()).size(); };
  const auto read = [&](const Client& client, std::size_t bytes) {
    server.front.sent(client.connection(), std::min(bytes, queued(client)));
    server.front.listens(client.connection(), server.now);
  };
  Client other = Client::with_session(server, 30'000);
  other.create("/long", std::string(60'000, 'x'));
  other.create("/longer", std::string(66'000, 'x'));
  std::vector<Client> slow;
  for (int i = 0; i < 3; ++i) {
    slow.push_back(Client::with_session(server, 30'000));
  }
  Client steady = Client::with_session(server, 30'000);
  Client light = Client::with_session(server, 30'000);
  other.create("/short", std::string(1000, 'x'));
  server.reads_output = false;
  light.post(Opcode::get_data, watch_body("/short"));
  steady.post(Opcode::get_data, watch_body("/long"));
  for (Client& client : slow) {
    client.post(Opcode::get_data, watch_body("/longer"));
  }
  server.run();
  ASSERT_GT(queued(steady), 60'000U);
  other.post(Opcode::exists, watch_body("/short"));
  server.run();
  EXPECT_EQ(queued(other), 0U) << "nobody is served any more";
  for (int second = 0; second < 8; ++second) {
    read(steady, 5000);
    read(light, 10);
    for (const Client& client : slow) {
      read(client, 100);
    }
    server.pass_ms(1000);
  }
  EXPECT_GT(queued(other), 0U);
  EXPECT_FALSE(steady.is_closed());
  EXPECT_FALSE(light.is_closed()) << "it is as slow, but who has most before him goes first";
  EXPECT_EQ(server.front.stats().slow_readers_closed, 2U) << "no more than make room";
}

TEST(Readers, who_has_gone_quiet_keeps_no_buffers) {
  Server server;
  Client quiet = Client::with_session(server, 30'000);
  Client busy = Client::with_session(server, 30'000);
  quiet.create("/a", std::string(50'000, 'x'));
  quiet.call(Opcode::get_data, watch_body("/a"));
  server.pass_ms(10'000);
  EXPECT_GT(server.front.take_given_up(), 100'000U) << "that of its request, and that of the answer";
  for (int round = 0; round < 50; ++round) {
    busy.post(Opcode::get_data, watch_body("/a"));
    for (int request = 0; request < 20; ++request) {
      busy.post(Opcode::exists, watch_body("/a"));
    }
    quiet.call(Opcode::ping);
  }
  EXPECT_EQ(server.front.take_given_up(), 0U);
}

}  // namespace
}  // namespace quorate::replica::testing
