// The order of replies, events and reads (protocol 2.4, design chapter 4).

#include <array>
#include <gtest/gtest.h>
#include <string>
#include <utility>
#include <vector>

#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

using wire::Opcode;

TEST(Order, a_read_behind_a_write_waits_for_it_and_sees_it) {  // Protocol 2.4 rule 2, R-720, READ-09
  Server server;
  Client client = Client::with_session(server);
  server.set_disk_slow(true);
  const auto create = client.post(Opcode::create, create_body("/a", "one"));
  const auto get = client.post(Opcode::get_data, watch_body("/a"));
  server.run();
  EXPECT_TRUE(client.take_all().empty());
  server.finish_disk();
  server.run();
  const auto replies = client.take_all();
  ASSERT_EQ(replies.size(), 2U);
  EXPECT_EQ(replies[0].xid, create);
  EXPECT_EQ(replies[1].xid, get);
  EXPECT_EQ(replies[1].error, 0);
  EXPECT_EQ(wire::Reader(replies[1].body).read_buffer(), "one");
  EXPECT_GE(replies[1].zxid, replies[0].zxid);
}

// Each read in the state that the write before it has left, and none waits for a disk of its own.
TEST(Order, plain_reads_between_writes_hold_nobody_up) {  // Protocol 2.4 rule 2, R-720
  Server server;
  Client client = Client::with_session(server);
  client.create("/a", "0");
  server.set_disk_slow(true);
  std::string requests;
  for (int i = 1; i <= 20; ++i) {
    requests += request_frame(3 * i, Opcode::set_data, set_body("/a", std::to_string(i)));
    requests += request_frame(3 * i + 1, Opcode::get_data, watch_body("/a"));
    requests += request_frame(3 * i + 2, Opcode::exists, watch_body("/a"));
  }
  client.send(requests);
  server.turn();
  EXPECT_EQ(server.output.append.size(), 20U) << "all writes are under way at once";
  EXPECT_TRUE(client.take_all().empty());
  server.finish_disk();
  server.run();
  const auto replies = client.take_all();
  ASSERT_EQ(replies.size(), 60U);
  for (std::size_t i = 0; i < replies.size(); ++i) {
    EXPECT_EQ(replies[i].xid, static_cast<std::int32_t>(i) + 3);
    EXPECT_EQ(replies[i].error, 0);
    EXPECT_EQ(replies[i].zxid, replies[i - i % 3].zxid);
    if (i % 3 == 1) {
      EXPECT_EQ(wire::Reader(replies[i].body).read_buffer(), std::to_string(i / 3 + 1));
    }
  }
  EXPECT_EQ(server.front.stats().outstanding, 0U);
}

// Sends a set, then `read`, then another set, each in a turn of its own, while the disk is slow.
void send_between_sets(Server& server, Client& client, const std::string& read) {
  server.set_disk_slow(true);
  for (const std::string& frame : {request_frame(101, Opcode::set_data, set_body("/a", "1")), read,
                                   request_frame(103, Opcode::set_data, set_body("/a", "2"))}) {
    client.send(frame);
    server.turn();
  }
}

std::vector<Reply> take_after_disk(Server& server, Client& client) {
  server.set_disk_slow(false);
  server.finish_disk();
  server.run();
  return client.take_all();
}

TEST(Order, a_read_of_any_kind_goes_with_the_next_write_and_gets_the_fronts_answer) {
  const std::string multi_read = Body()
                                     .number(4)
                                     .flag(false)
                                     .number(-1)
                                     .text("/a")
                                     .flag(false)
                                     .number(8)
                                     .flag(false)
                                     .number(-1)
                                     .text("/a")
                                     .flag(false)
                                     .number(-1)
                                     .flag(true)
                                     .number(-1)
                                     .bytes;
  const std::vector<std::pair<Opcode, std::string>> reads = {
      {Opcode::get_children, watch_body("/a", true)},
      {Opcode::get_children2, watch_body("/")},
      {Opcode::get_children, watch_body("/missing")},
      {Opcode::exists, watch_body("/missing", true)},
      {Opcode::get_data, watch_body("/a/b", true)},
      {Opcode::multi_read, multi_read},
      {Opcode::get_acl, Body().text("/a").bytes},
      {Opcode::sync, Body().text("/a").bytes},
      {Opcode::get_all_children_number, Body().text("/a").bytes},
      {Opcode::add_watch, Body().text("/a/b").number(0).bytes},
      {Opcode::remove_watches, Body().text("/a").number(3).bytes}};
  for (const auto& [opcode, body] : reads) {
    SCOPED_TRACE(std::to_underlying(opcode));
    std::array<Reply, 2> answers;
    for (const bool is_pipelined : {false, true}) {
      Server server;
      Client client = Client::with_session(server);
      client.create("/a", "0");
      client.create("/a/b", "b");
      client.create("/a/c", "c");
      if (!is_pipelined) {
        client.call(Opcode::set_data, set_body("/a", "1"));
        answers[0] = client.call(opcode, body);
        continue;
      }
      send_between_sets(server, client, request_frame(102, opcode, body));
      EXPECT_EQ(server.front.stats().outstanding, 3U);
      const std::vector<Reply> replies = take_after_disk(server, client);
      ASSERT_EQ(replies.size(), 3U);
      EXPECT_EQ(replies[1].xid, 102);
      answers[1] = replies[1];
    }
    EXPECT_EQ(answers[1].zxid, answers[0].zxid);
    EXPECT_EQ(answers[1].error, answers[0].error);
    EXPECT_EQ(answers[1].body.size(), answers[0].body.size());  // The times in a Stat may differ.
  }
}

TEST(Order, the_watch_of_a_read_fires_for_the_write_that_carried_it) {
  Server server;
  Client client = Client::with_session(server);
  client.create("/a", "0");
  send_between_sets(server, client, request_frame(102, Opcode::get_data, watch_body("/a", true)));
  const std::vector<Reply> replies = take_after_disk(server, client);
  ASSERT_EQ(replies.size(), 4U);
  EXPECT_EQ(wire::Reader(replies[1].body).read_buffer(), "1");
  EXPECT_EQ(replies[2].xid, -1);
  EXPECT_EQ(replies[3].xid, 103);
}

TEST(Order, the_watch_of_a_carried_read_does_not_go_to_the_next_connection) {
  Server server;
  Client client = Client::with_session(server);
  client.create("/a", "0");
  send_between_sets(server, client, request_frame(102, Opcode::exists, watch_body("/missing", true)));
  client.hang_up();
  server.run();
  const Client successor(server);
  ASSERT_EQ(successor.connection().slot, client.connection().slot);
  take_after_disk(server, client);
  EXPECT_EQ(server.front.watches().watch_count(), 0U);
}

TEST(Order, reads_before_a_refused_write_are_answered_in_their_turn) {
  Server server;
  Client client = Client::with_session(server);
  client.create("/a", "0");
  server.set_disk_slow(true);
  client.send(request_frame(101, Opcode::set_data, set_body("/a", "1")));
  server.turn();
  server.replica.node().disk().set_disk_space(node::DiskSpace::none);
  client.send(request_frame(102, Opcode::get_data, watch_body("/a", true)) +
              request_frame(103, Opcode::set_data, set_body("/a", "2")) +
              request_frame(104, Opcode::exists, watch_body("/a")));
  server.turn();
  EXPECT_EQ(server.front.stats().outstanding, 3U);
  const std::vector<Reply> replies = take_after_disk(server, client);
  ASSERT_EQ(replies.size(), 4U);
  EXPECT_EQ(replies[1].xid, 102);
  EXPECT_EQ(wire::Reader(replies[1].body).read_buffer(), "1");
  EXPECT_EQ(replies[2].error, -1);
  EXPECT_EQ(replies[3].error, 0);
  EXPECT_EQ(server.front.watches().watch_count(), 1U);
}

// Returns `rounds` times a read and a set of `value`.
std::string reads_and_sets(int rounds, Opcode read, const std::string& body, const std::string& value = "1") {
  std::string requests;
  for (int round = 1; round <= rounds; ++round) {
    requests += request_frame(100 + (2 * round), read, body);
    requests += request_frame(101 + (2 * round), Opcode::set_data, set_body("/a", value));
  }
  return requests;
}

TEST(Order, carried_replies_are_bounded_by_the_budget_of_the_connection) {  // R-720, S-203
  ServerOptions options;
  options.front.carried_bytes_max = 550'000;
  Server server(options);
  Client client = Client::with_session(server);
  client.create("/a", "0");
  client.create("/large", std::string(100'000, 'x'));
  const auto writes_in_flight = [&](const std::string& requests) {
    server.set_disk_slow(true);
    client.send(requests);
    server.turn();
    const std::size_t count = server.output.append.size();
    const std::vector<Reply> replies = take_after_disk(server, client);
    EXPECT_EQ(std::ranges::count(replies, 0, &Reply::error), 20);
    return count;
  };
  // The first read of each run is answered at once, and its reply counts until it is sent.
  EXPECT_EQ(writes_in_flight(reads_and_sets(10, Opcode::get_data, watch_body("/large"))), 5U);
  EXPECT_EQ(writes_in_flight(reads_and_sets(10, Opcode::get_data, watch_body("/a"))), 10U);
  EXPECT_EQ(writes_in_flight(reads_and_sets(10, Opcode::get_data, watch_body("/a"), std::string(100'000, 'x'))), 6U)
      << "the session's own writes make the value large";
}

TEST(Order, syncs_and_linearizable_reads_go_with_the_next_write_and_need_no_barrier) {
  for (const bool is_sync : {true, false}) {
    ServerOptions options;
    options.front.read_level = is_sync ? ReadLevel::session : ReadLevel::linearizable;
    Server server(options);
    Client client = Client::with_session(server);
    client.create("/a", "0");
    server.set_disk_slow(true);
    server.barriers.clear();
    client.send(is_sync ? reads_and_sets(10, Opcode::sync, Body().text("/").bytes)
                        : reads_and_sets(10, Opcode::get_data, watch_body("/a")));
    server.turn();
    EXPECT_EQ(server.output.append.size(), 10U);
    EXPECT_TRUE(client.take_all().empty()) << "not even the first is answered before its write is committed";
    EXPECT_EQ(take_after_disk(server, client).size(), 20U);
    EXPECT_TRUE(server.barriers.empty());
  }
}

TEST(Order, a_sync_that_no_write_follows_is_not_confirmed_by_the_write_before_it) {
  Server server;
  Client client = Client::with_session(server);
  client.create("/a", "0");
  server.barriers_are_kept = true;
  client.send(request_frame(101, Opcode::set_data, set_body("/a", "1")) +
              request_frame(102, Opcode::sync, Body().text("/").bytes));
  server.run();
  EXPECT_EQ(client.take_all().size(), 1U);
  client.send(request_frame(103, Opcode::set_data, set_body("/a", "2")));
  server.run();
  EXPECT_EQ(client.take_all().size(), 2U) << "a write that arrives later takes the waiting sync along";

  // The barrier that the first sync has asked for is older than this one.
  client.send(request_frame(104, Opcode::sync, Body().text("/").bytes));
  server.run();
  server.replica.node().read_index(server.barriers.back(), server.now, false);
  server.run();
  EXPECT_TRUE(client.take_all().empty());
  server.replica.node().read_index(server.barriers.back(), server.now, false);
  server.run();
  EXPECT_EQ(client.take_all().size(), 1U);
}

TEST(Order, a_sync_before_a_refused_write_takes_a_barrier_of_its_own) {
  Server server;
  Client client = Client::with_session(server);
  client.create("/a", "0");
  server.replica.node().disk().set_disk_space(node::DiskSpace::none);
  server.barriers_are_kept = true;
  server.barriers.clear();
  client.send(reads_and_sets(1, Opcode::sync, Body().text("/").bytes));
  server.run();
  EXPECT_TRUE(client.take_all().empty());
  ASSERT_EQ(server.barriers.size(), 1U);
  server.replica.node().read_index(server.barriers.back(), server.now, false);
  server.run();
  const std::vector<Reply> replies = client.take_all();
  ASSERT_EQ(replies.size(), 2U);
  EXPECT_EQ(replies[0].error, 0);
  EXPECT_EQ(replies[1].error, -1);
}

TEST(Order, reads_go_with_long_writes_and_beside_zookeepers_checks_of_writes) {
  ServerOptions options;
  options.front.checks_acls_early = true;
  options.front.large_request_threshold = 500'000;
  Server server(options);
  Client client = Client::with_session(server);
  client.create("/a", "0");
  server.set_disk_slow(true);
  std::string requests;
  for (int i = 1; i <= 5; ++i) {
    requests += request_frame(3 * i, Opcode::set_data, set_body("/a", std::string(20'000, 'x')));
    requests += request_frame(3 * i + 1, Opcode::get_data, watch_body("/a"));
    requests += request_frame(3 * i + 2, Opcode::get_children, watch_body("/a"));
  }
  client.send(requests);
  server.turn();
  EXPECT_EQ(server.output.append.size(), 5U) << "all writes are under way at once";
  EXPECT_EQ(take_after_disk(server, client).size(), 15U);
}

TEST(Order, carried_reads_are_answered_although_another_session_has_grown_their_znode) {  // R-720, S-203
  Server server;
  Client client = Client::with_session(server);
  Client other = Client::with_session(server);
  client.create("/a", "0");
  client.create("/grown", "");
  server.set_disk_slow(true);
  other.send(request_frame(100, Opcode::set_data, set_body("/grown", std::string(1'000'000, 'x'))));
  server.turn();
  std::string reads;
  for (int i = 0; i < 40; ++i) {
    reads += request_frame(102, Opcode::get_data, watch_body("/grown"));
  }
  send_between_sets(server, client, reads);
  const std::vector<Reply> replies = take_after_disk(server, client);
  ASSERT_EQ(replies.size(), 42U);
  EXPECT_EQ(std::ranges::count(replies, 0, &Reply::error), 42);
}

TEST(Order, reads_behind_a_refused_write_are_answered) {
  Server server;
  Client client = Client::with_session(server);
  client.create("/a", "0");
  server.replica.node().disk().set_disk_space(node::DiskSpace::none);
  for (int round = 0; round < 3; ++round) {
    client.send(request_frame(101, Opcode::set_data, set_body("/a", "1")) +
                request_frame(102, Opcode::get_data, watch_body("/a")));
    server.run();
    const auto replies = client.take_all();
    ASSERT_EQ(replies.size(), 2U);
    EXPECT_EQ(replies[0].error, -1);
    EXPECT_EQ(replies[1].xid, 102);
    EXPECT_EQ(replies[1].error, 0) << round;
  }
}

// More than one turn can deliver: the rest waits, and is no error.
TEST(Order, any_number_of_reads_behind_writes_is_answered) {
  Server server;
  Client client = Client::with_session(server);
  client.create("/a", std::string(4096, 'x'));
  client.create("/b", "0");
  server.set_disk_slow(true);
  std::int32_t xid = 100;
  for (int i = 0; i < 250; ++i) {
    std::string requests = request_frame(++xid, Opcode::set_data, set_body("/b", "1"));
    for (int read = 0; read < 30; ++read) {
      requests += request_frame(++xid, Opcode::get_data, watch_body("/a"));
    }
    client.send(requests);
    server.turn();
  }
  server.set_disk_slow(false);
  server.finish_disk();
  server.run(20);
  std::int32_t next = 100;
  for (const Reply& reply : client.take_all()) {
    EXPECT_EQ(reply.xid, ++next);
    ASSERT_EQ(reply.error, 0) << reply.xid;
  }
  EXPECT_EQ(next, xid);
}

TEST(Order, a_watch_behind_a_write_fires_for_the_next_one) {  // Protocol 2.4 rule 5
  Server server;
  Client client = Client::with_session(server);
  client.create("/a", "0");
  server.set_disk_slow(true);
  client.send(request_frame(101, Opcode::set_data, set_body("/a", "1")) +
              request_frame(102, Opcode::get_data, watch_body("/a", true)) +
              request_frame(103, Opcode::set_data, set_body("/a", "2")));
  server.turn();
  EXPECT_EQ(server.output.append.size(), 2U);
  server.finish_disk();
  server.run();
  std::vector<std::int32_t> order;
  for (const Reply& reply : client.take_all()) {
    order.push_back(reply.xid);
  }
  EXPECT_EQ(order, (std::vector<std::int32_t>{101, 102, -1, 103}));
}

TEST(Order, writes_in_a_row_are_under_way_together) {
  Server server;
  Client client = Client::with_session(server);
  server.set_disk_slow(true);
  for (int i = 0; i < 5; ++i) {
    client.post(Opcode::create, create_body("/n" + std::to_string(i)));
  }
  server.turn();
  EXPECT_EQ(server.front.stats().outstanding, 5U);
  EXPECT_EQ(server.output.append.size(), 5U);
  EXPECT_EQ(server.output.append.front().time, server.output.append.back().time);
}

TEST(Order, reads_of_other_connections_do_not_wait) {  // Protocol 2.4 rule 2
  Server server;
  Client writer = Client::with_session(server);
  Client reader = Client::with_session(server);
  server.set_disk_slow(true);
  writer.post(Opcode::create, create_body("/a"));
  server.run();
  EXPECT_EQ(reader.call(Opcode::exists, watch_body("/a")).error, -101);
  EXPECT_TRUE(writer.take_all().empty());
}

TEST(Order, a_long_mix_is_answered_in_the_order_of_the_requests) {  // Protocol 2.4 rule 1, gotcha 6
  Server server;
  Client client = Client::with_session(server);
  client.create("/a");
  std::vector<std::int32_t> expected;
  for (int i = 0; i < 500; ++i) {
    switch (i % 5) {
      case 0:
      case 1:
        expected.push_back(client.post(Opcode::set_data, set_body("/a", std::to_string(i))));
        break;
      case 2:
        expected.push_back(client.post(Opcode::get_data, watch_body("/a")));
        break;
      case 3:
        expected.push_back(client.post(Opcode::set_data, "bad"));
        break;
      default:
        client.send(request_frame(-2, Opcode::ping));
        expected.push_back(-2);
    }
  }
  server.run(600);
  const auto replies = client.take_all();
  ASSERT_EQ(replies.size(), expected.size());
  std::int64_t newest = 0;
  for (std::size_t i = 0; i < replies.size(); ++i) {
    EXPECT_EQ(replies[i].xid, expected[i]);
    EXPECT_GE(replies[i].zxid, newest);  // Protocol 2.2.
    newest = replies[i].zxid;
    EXPECT_EQ(replies[i].error, i % 5 == 3 ? -5 : 0);
  }
}

TEST(Order, an_event_comes_before_the_reply_to_the_write_that_fired_it) {  // V37, V52, protocol 2.4 rule 4
  Server server;
  Client client = Client::with_session(server);
  client.create("/a");
  client.call(Opcode::get_data, watch_body("/a", true));
  client.post(Opcode::set_data, set_body("/a", "x"));
  server.run();
  const auto frames = client.take_all();
  ASSERT_EQ(frames.size(), 2U);
  EXPECT_EQ(frames[0].xid, -1);
  EXPECT_EQ(event_of(frames[0]), (std::pair<std::int32_t, std::string>{3, "/a"}));
  EXPECT_EQ(frames[0].zxid, frames[1].zxid);  // From 3.9 on the event carries its transaction's (protocol 2.2).
  EXPECT_EQ(frames[1].error, 0);
}

TEST(Order, no_client_reads_new_data_before_its_event) {  // Design chapter 4
  Server server;
  Client writer = Client::with_session(server);
  Client reader = Client::with_session(server);
  writer.create("/a", "old");
  reader.call(Opcode::get_data, watch_body("/a", true));
  server.set_disk_slow(true);
  writer.post(Opcode::set_data, set_body("/a", "new"));
  server.run();
  reader.post(Opcode::get_data, watch_body("/a"));
  server.finish_disk();
  while (server.replica.apply(64)) {
  }
  // The entry is applied, its event waits in the mailbox, the read in the input.
  server.run();
  const auto frames = reader.take_all();
  ASSERT_EQ(frames.size(), 2U);
  EXPECT_EQ(frames[0].xid, -1);
  EXPECT_EQ(wire::Reader(frames[1].body).read_buffer(), "new");
}

TEST(Order, the_reply_that_sets_a_watch_comes_before_the_watchs_event) {  // Protocol 2.4 rule 5
  Server server;
  Client watcher = Client::with_session(server);
  Client writer = Client::with_session(server);
  writer.create("/a");
  const auto get = watcher.post(Opcode::get_data, watch_body("/a", true));
  writer.post(Opcode::set_data, set_body("/a", "x"));
  server.run();
  const auto frames = watcher.take_all();
  ASSERT_EQ(frames.size(), 2U);
  EXPECT_EQ(frames[0].xid, get);
  EXPECT_EQ(frames[1].xid, -1);
}

TEST(Order, sync_and_ping_stand_behind_the_connections_writes) {  // Protocol 2.4 rule 7, chapter 10
  Server server;
  Client client = Client::with_session(server);
  server.set_disk_slow(true);
  const auto create = client.post(Opcode::create, create_body("/a"));
  const auto sync = client.post(Opcode::sync, Body().text("/nowhere").bytes);
  client.send(request_frame(77, Opcode::ping));
  server.run();
  EXPECT_TRUE(client.take_all().empty());
  server.finish_disk();
  server.run();
  const auto replies = client.take_all();
  ASSERT_EQ(replies.size(), 3U);
  EXPECT_EQ(replies[0].xid, create);
  EXPECT_EQ(replies[1].xid, sync);
  EXPECT_EQ(wire::Reader(replies[1].body).read_string(), "/nowhere");
  EXPECT_EQ(replies[2].xid, -2);  // Whatever the ping's xid was (protocol 2.1).
}

TEST(Order, credentials_are_those_of_the_moment_of_the_request) {  // Protocol 2.4 rule 9, R-315, K-68
  Server server;
  Client client = Client::with_session(server);
  const std::string acl = Body().number(1).number(31).text("auth").text("").bytes;
  const std::string before = Body().text("/before").buffer("").bytes + acl + Body().number(0).bytes;
  const std::string after = Body().text("/after").buffer("").bytes + acl + Body().number(0).bytes;
  client.post(Opcode::create, before);
  client.send(request_frame(-4, Opcode::auth, Body().number(0).text("digest").buffer("bob:pw").bytes));
  client.post(Opcode::create, after);
  server.run();
  const auto replies = client.take_all();
  ASSERT_EQ(replies.size(), 3U);
  EXPECT_EQ(replies[0].error, -114);
  EXPECT_EQ(replies[1].xid, -4);
  EXPECT_EQ(replies[1].zxid, 0);
  EXPECT_EQ(replies[2].error, 0);
}

TEST(Order, an_undecodable_write_never_becomes_an_entry) {  // Design chapter 3
  Server server;
  Client client = Client::with_session(server);
  const Index before = server.replica.applied();
  const Reply reply = client.call(Opcode::set_data, "");
  EXPECT_EQ(reply.error, -5);
  EXPECT_EQ(reply.zxid, raw(server.replica.zxid_of(before)));
  EXPECT_EQ(server.replica.applied(), before);
}

TEST(Order, a_refused_write_is_an_entry_with_a_zxid_of_its_own) {  // V13, protocol 2.2, RAFT-04
  Server server;
  Client client = Client::with_session(server);
  const Reply created = client.create("/a");
  const Reply again = client.create("/a");
  EXPECT_EQ(again.error, -110);
  EXPECT_EQ(again.zxid, created.zxid + 1);
  EXPECT_TRUE(again.body.empty());
}

TEST(Order, one_busy_connection_does_not_starve_another) {
  Server server;
  Client busy = Client::with_session(server);
  Client quiet = Client::with_session(server);
  for (int i = 0; i < 3000; ++i) {
    busy.post(Opcode::exists, watch_body("/nothing"));
  }
  quiet.post(Opcode::exists, watch_body("/nothing"));
  server.front.serve(server.mail, server.now);
  EXPECT_FALSE(server.front.outgoing(quiet.connection()).empty());
}

TEST(Order, frames_may_arrive_in_any_pieces) {  // Protocol 1.1
  Server server;
  Client client(server);
  const std::string all = connect_frame(10000) + request_frame(1, Opcode::create, create_body("/a", "data")) +
                          request_frame(2, Opcode::get_data, watch_body("/a"));
  for (const char byte : all) {
    client.send(std::string_view(&byte, 1));
    server.turn();
  }
  server.run();
  ASSERT_TRUE(client.take_connected().has_value());
  const auto replies = client.take_all();
  ASSERT_EQ(replies.size(), 2U);
  EXPECT_EQ(wire::Reader(replies[1].body).read_buffer(), "data");
}

TEST(Order, requests_may_come_in_one_segment_with_the_handshake) {  // Gotcha 39
  Server server;
  Client client(server);
  client.send(connect_frame(10000) + request_frame(0, Opcode::create, create_body("/a")));
  server.run();
  ASSERT_TRUE(client.take_connected().has_value());
  const auto replies = client.take_all();
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies[0].xid, 0);  // Gotcha 5.
}

}  // namespace
}  // namespace quorate::replica::testing
