// Several replicas: writes through any server, changes of leader that clients notice as a pause only, exactly once
// (design chapter 6; ).

#include "zookeeper/replica/testing/cluster.hpp"

#include <algorithm>
#include <gtest/gtest.h>
#include <string>
#include <variant>
#include <vector>

#include "replicated_log/node/writes/own_stream.hpp"
#include "support/base/limits.hpp"

namespace quorate::replica::testing {
namespace {

using wire::Opcode;

template <class T>
const T* find(const Packet& packet) {
  if constexpr (std::is_constructible_v<raft::Message, T>) {
    const auto* message = std::get_if<raft::Message>(&packet.message);
    return message == nullptr ? nullptr : std::get_if<T>(message);
  } else {
    return std::get_if<T>(&packet.message);
  }
}

bool has(Cluster& cluster, unsigned id, std::string_view path) {
  return cluster.replica(id).tree().find(path).has_value();
}

// The answer to what was posted, whenever it comes.
Reply await(Cluster& cluster, Client& client) {
  cluster.run_until([&client] { return client.raw_output().size() >= 4; });
  return *client.take();
}

TEST(Cluster, takes_writes_through_any_server_and_answers_there) {  // RAFT-15
  Cluster cluster(3);
  cluster.settle();
  for (unsigned id = 1; id <= 3; ++id) {
    Client client = Client::with_session(cluster.server(id));
    const std::string path = "/by" + std::to_string(id);
    EXPECT_EQ(client.create(path, "x").error, 0);
    EXPECT_EQ(client.call(Opcode::exists, watch_body(path)).error, 0);  // it reads its own write.
  }
  cluster.run_ms(200);
  for (unsigned id = 1; id <= 3; ++id) {
    EXPECT_TRUE(has(cluster, id, "/by1") && has(cluster, id, "/by2") && has(cluster, id, "/by3"));
  }
  cluster.expect_equal_states();
}

TEST(Cluster, keeps_the_order_of_a_session_on_a_follower) {  // R-720, I-202, ZK-11
  Cluster cluster(3);
  cluster.settle();
  Client client = Client::with_session(cluster.server(cluster.follower()));
  client.create("/a");
  std::vector<std::int32_t> asked;
  for (int i = 0; i < 50; ++i) {
    asked.push_back(client.post(Opcode::set_data, set_body("/a", std::to_string(i), i)));  // Each on the one before.
    asked.push_back(client.post(Opcode::get_data, watch_body("/a")));
  }
  cluster.run_ms(1000);
  const std::vector<Reply> replies = client.take_all();
  ASSERT_EQ(replies.size(), asked.size());
  std::int64_t newest = 0;
  for (std::size_t i = 0; i < replies.size(); ++i) {
    EXPECT_EQ(replies[i].xid, asked[i]);
    EXPECT_EQ(replies[i].error, 0);
    EXPECT_GE(replies[i].zxid, newest);
    newest = replies[i].zxid;
  }
  EXPECT_EQ(wire::Reader(replies.back().body).read_buffer(), "49");
}

// CONS-11: one ticket is left, and two cinemas sell it at once, each through a server of its own; also when one of
// these is cut off, or the leader dies, while they do.
TEST(Cluster, sells_one_ticket_once) {
  for (int trial = 0; trial < 60; ++trial) {
    SCOPED_TRACE(trial);
    Cluster cluster(3);
    const unsigned leader = cluster.settle();
    const unsigned here = cluster.follower();
    const unsigned there = trial % 2 == 0 ? leader : 6 - leader - here;
    Client left = Client::with_session(cluster.server(here), 40000);
    Client right = Client::with_session(cluster.server(there), 40000);
    ASSERT_EQ(left.create("/ticket", "free").error, 0);
    cluster.run_ms(200);
    left.post(Opcode::set_data, set_body("/ticket", "left", 0));
    cluster.run_ms(trial % 5);
    right.post(Opcode::set_data, set_body("/ticket", "right", 0));
    cluster.run_ms(trial % 7);
    const unsigned unlucky = trial % 3 == 0 ? here : trial % 3 == 1 ? leader : 6 - leader - here;
    cluster.cut(unlucky);
    cluster.run_ms(3000);
    cluster.heal();
    const Reply first = await(cluster, left);
    const Reply second = await(cluster, right);
    EXPECT_TRUE((first.error == 0 && second.error == -103) || (first.error == -103 && second.error == 0))
        << first.error << " and " << second.error;
    cluster.run_ms(1000);
    for (unsigned id = 1; id <= 3; ++id) {
      const auto ticket = cluster.replica(id).tree().find("/ticket");
      ASSERT_TRUE(ticket);
      EXPECT_EQ(ticket->data, first.error == 0 ? "left" : "right");
    }
  }
}

// RAFT-44: how far a write through a follower comes before its leader dies.
struct Stage {
  const char* name;
  bool (*is_lost)(const Packet& packet, unsigned leader, unsigned lucky);  // From then on.
};
bool to_leader(const Packet& packet, unsigned leader) {
  return raw(packet.to) == leader;
}
bool from_leader(const Packet& packet, unsigned leader) {
  return raw(packet.from) == leader;
}
const std::vector<Stage> stages = {
    {"it never gets there",
     [](const Packet& packet, unsigned leader, unsigned) {
       return to_leader(packet, leader) && find<formats::StreamWrites>(packet) != nullptr;
     }},
    {"nobody else has it",
     [](const Packet& packet, unsigned leader, unsigned) {
       return from_leader(packet, leader) && find<raft::AppendRequest>(packet) != nullptr;
     }},
    {"one follower has it, the leader does not know",
     [](const Packet& packet, unsigned leader, unsigned lucky) {
       const bool is_answer = to_leader(packet, leader) && find<formats::StreamWrites>(packet) == nullptr;
       return is_answer || (from_leader(packet, leader) && raw(packet.to) != lucky);
     }},
    {"it is committed, and nobody was told",
     [](const Packet& packet, unsigned leader, unsigned) {
       const auto* append = find<raft::AppendRequest>(packet);
       return from_leader(packet, leader) && append != nullptr && append->entries.empty();
     }},
};

TEST(Cluster, loses_and_repeats_nothing_when_the_leader_dies_at_any_stage) {  // RAFT-44, R-715, CONS-12
  for (const Stage& stage : stages) {
    for (const bool is_lucky : {false, true}) {
      SCOPED_TRACE(stage.name);
      Cluster cluster(3);
      const unsigned leader = cluster.settle();
      const unsigned here = leader == 1 ? 2 : 1;
      const unsigned lucky = is_lucky ? here : 6 - leader - here;
      Client client = Client::with_session(cluster.server(here));
      cluster.copies = [&stage, leader, lucky](const Packet& packet) {
        return stage.is_lost(packet, leader, lucky) ? 0U : 1U;
      };
      client.post(Opcode::create, create_body("/q/n-", "", 2));
      client.post(Opcode::create, create_body("/once", "first"));
      cluster.run_ms(10);
      cluster.kill(leader);
      cluster.copies = nullptr;
      const Reply missing = await(cluster, client);
      const Reply created = await(cluster, client);
      EXPECT_EQ(missing.error, -101);
      EXPECT_EQ(created.error, 0);  // A repetition would find it there.
      EXPECT_FALSE(client.is_closed());
      cluster.restart(leader);
      cluster.run_ms(2000);
      cluster.expect_equal_states();
    }
  }
}

TEST(Cluster, clients_notice_a_change_of_leader_as_a_pause) {  // Design chapter 6
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  std::vector<Client> clients;
  for (unsigned id = 1; id <= 3; ++id) {
    if (id != leader) {
      clients.push_back(Client::with_session(cluster.server(id)));
    }
  }
  cluster.kill(leader);
  cluster.run_ms(5);
  for (std::size_t i = 0; i < clients.size(); ++i) {  // Nobody leads: taken all the same.
    clients[i].post(Opcode::create, create_body("/later" + std::to_string(i)));
  }
  for (Client& client : clients) {
    EXPECT_EQ(await(cluster, client).error, 0);
    EXPECT_FALSE(client.is_closed());
  }
  EXPECT_TRUE(cluster.replica(cluster.leader()).node().is_serving());
}

TEST(Cluster, a_repeated_message_repeats_no_write) {  // R-715, I-205
  Cluster cluster(3);
  cluster.settle();
  Client client = Client::with_session(cluster.server(cluster.follower()));
  cluster.copies = [](const Packet& packet) { return find<formats::StreamWrites>(packet) != nullptr ? 3U : 1U; };
  client.create("/q");
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(client.create("/q/n-", "", 2).error, 0);
  }
  EXPECT_EQ(cluster.replica(1).tree().find("/q")->stat.num_children, 20);
  EXPECT_EQ(cluster.replica(1).stats().void_entries, 0U);  // They did not even get into the log.
}

TEST(Cluster, a_gap_is_told_and_closed_at_once) {
  Cluster cluster(3);
  cluster.settle();
  Client client = Client::with_session(cluster.server(cluster.follower()));
  unsigned lost = 0;
  cluster.copies = [&lost](const Packet& packet) {
    const bool is_first = find<formats::StreamWrites>(packet) != nullptr && lost == 0;
    lost += is_first ? 1 : 0;
    return is_first ? 0U : 1U;
  };
  client.post(Opcode::create, create_body("/a"));
  cluster.run_ms(2);
  client.post(Opcode::create, create_body("/a/b"));
  cluster.run_ms(20);  // No time-out is that short.
  EXPECT_EQ(lost, 1U);
  const std::vector<Reply> replies = client.take_all();
  ASSERT_EQ(replies.size(), 2U);
  EXPECT_EQ(replies[0].error, 0);
  EXPECT_EQ(replies[1].error, 0);
}

TEST(Cluster, what_is_lost_without_a_trace_is_sent_again) {
  Cluster cluster(3);
  cluster.settle();
  Client client = Client::with_session(cluster.server(cluster.follower()));
  unsigned lost = 0;
  cluster.copies = [&lost](const Packet& packet) {
    const bool is_lost = find<formats::StreamWrites>(packet) != nullptr && lost++ == 0;
    return is_lost ? 0U : 1U;
  };
  client.post(Opcode::create, create_body("/a"));
  EXPECT_EQ(await(cluster, client).error, 0);
  EXPECT_EQ(lost, 2U);
}

TEST(Cluster, has_a_bounded_number_of_bytes_under_way_to_a_leader) {
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned here = cluster.follower();
  Client client = Client::with_session(cluster.server(here));
  std::size_t bytes = 0;
  cluster.copies = [&bytes, leader, here](const Packet& packet) {
    if (const auto* writes = find<formats::StreamWrites>(packet)) {
      for (const Blob& command : writes->commands) {
        bytes += command.size();
      }
    }
    return raw(packet.from) == leader && raw(packet.to) == here ? 0U : 1U;  // Nothing is ever applied there.
  };
  const std::string data(500'000, 'x');
  for (int i = 0; i < 40; ++i) {
    client.post(Opcode::create, create_body("/n" + std::to_string(i), data));
  }
  cluster.run_ms(300);
  EXPECT_GE(bytes, node::stream_window_bytes);
  EXPECT_LE(bytes, node::stream_window_bytes + (2U << 20));
  cluster.copies = nullptr;
  cluster.run_until([&] { return cluster.replica(leader).tree().find("/n39").has_value(); });
}

TEST(Cluster, forwards_more_small_writes_than_one_message_may_hold) {
  constexpr std::size_t count = limits::batch_entries_max + 1000;
  ServerOptions options;
  options.front.outstanding_max = 2 * count;
  Cluster cluster(3, options);
  cluster.settle();
  Client client = Client::with_session(cluster.server(cluster.follower()));
  client.create("/a");
  for (std::size_t i = 0; i < count; ++i) {
    client.post(Opcode::set_data, set_body("/a", ""));
  }
  cluster.run_ms(500);
  EXPECT_EQ(client.take_all().size(), count);
}

// Two leaders have followed the one that it knows: its word to that one is lost, and the next goes to who leads now.
TEST(Cluster, a_stale_hint_costs_one_way_more) {  // R-219, RAFT-15
  Cluster cluster(4);
  const unsigned known = cluster.settle();
  const unsigned here = cluster.follower();
  Client client = Client::with_session(cluster.server(here));
  bool is_deaf = true;
  std::vector<unsigned> asked;
  cluster.copies = [&](const Packet& packet) {
    if (find<formats::StreamWrites>(packet) != nullptr) {
      asked.push_back(static_cast<unsigned>(raw(packet.to)));
    }
    return is_deaf && raw(packet.to) == here ? 0U : 1U;
  };
  for (unsigned next = 1; next <= 4; ++next) {
    if (next != known && next != here) {
      ASSERT_TRUE(cluster.replica(cluster.leader()).node().mutable_core().transfer_leadership(NodeId{next}));
      cluster.run_until([&] { return cluster.leader() == next; });
    }
  }
  client.post(Opcode::create, create_body("/a"));
  cluster.run_ms(5);
  is_deaf = false;
  EXPECT_EQ(await(cluster, client).error, 0);
  EXPECT_EQ(asked, (std::vector{known, cluster.leader()}));
}

TEST(Cluster, a_deposed_leaders_writes_go_to_its_successor) {
  Cluster cluster(3);
  const unsigned old = cluster.settle();
  Client client = Client::with_session(cluster.server(old), 40000);
  cluster.cut(old);
  client.post(Opcode::create, create_body("/a"));
  client.post(Opcode::create, create_body("/a/b"));
  cluster.run_ms(5000);
  EXPECT_TRUE(client.take_all().empty());
  EXPECT_NE(cluster.leader(), old);
  EXPECT_FALSE(client.is_closed());
  cluster.heal();
  EXPECT_EQ(await(cluster, client).error, 0);
  EXPECT_EQ(await(cluster, client).error, 0);
  cluster.run_ms(1000);
  cluster.expect_equal_states();
}

TEST(Cluster, a_session_goes_on_at_another_server_and_its_old_writes_are_void) {  // K-113
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned first = leader == 1 ? 2 : 1;
  const unsigned second = 6 - leader - first;
  Client client = Client::with_session(cluster.server(first));
  EXPECT_EQ(client.create("/e", "", 1).error, 0);
  cluster.cut(first);  // What it sends now waits there.
  client.post(Opcode::create, create_body("/old"));
  cluster.run_ms(5);

  Client again(cluster.server(second));
  again.send(connect_frame(10000, client.session.session, client.session.password));
  cluster.run_ms(20);
  const auto connected = again.take_connected();
  ASSERT_TRUE(connected);
  EXPECT_EQ(connected->session, client.session.session);
  again.session = *connected;
  EXPECT_EQ(again.create("/new").error, 0);

  cluster.heal();
  cluster.run_ms(3000);
  EXPECT_TRUE(client.is_closed());
  EXPECT_FALSE(has(cluster, leader, "/old"));
  EXPECT_TRUE(has(cluster, leader, "/e") && has(cluster, leader, "/new"));
  cluster.expect_equal_states();
}

// it was let go, and lives on as another session, whose newer writes the old ones must not undo.
TEST(Cluster, a_client_that_was_let_go_has_no_writes_under_way) {
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned first = leader == 1 ? 2 : 1;
  Client client = Client::with_session(cluster.server(first));
  cluster.cut(first);
  client.post(Opcode::create, create_body("/old"));
  Client newcomer(cluster.server(first));
  newcomer.send(connect_frame(10000, 0, std::string(16, '\0')));
  cluster.server(first).front.set_leader_contact(cluster.server(first).now);
  cluster.run_until([&client, &newcomer] { return client.is_closed() && newcomer.is_closed(); });
  const std::size_t sessions = cluster.replica(leader).tree().sessions().size();
  cluster.heal();
  cluster.run_ms(2000);
  EXPECT_NE(cluster.replica(leader).tree().sessions().find(SessionId{client.session.session}), nullptr)
      << "it has not ended yet";
  EXPECT_FALSE(has(cluster, leader, "/old"));
  EXPECT_EQ(cluster.replica(leader).tree().sessions().size(), sessions) << "nor is there one that nobody knows";
  cluster.expect_equal_states();
}

// the client tried a server that was cut off, gave up, and went on elsewhere.
TEST(Cluster, a_resume_that_was_overtaken_takes_the_session_from_nobody) {
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned first = leader == 1 ? 2 : 1;
  const unsigned second = 6 - leader - first;
  Client client = Client::with_session(cluster.server(leader));
  const auto resume = connect_frame(10000, client.session.session, client.session.password);
  cluster.run_ms(20);
  cluster.cut(first);
  Client early(cluster.server(first));
  early.send(resume);
  cluster.run_ms(5);
  Client live(cluster.server(second));
  live.send(resume);
  cluster.run_ms(20);
  const auto connected = live.take_connected();
  ASSERT_TRUE(connected);
  live.session = *connected;
  cluster.heal();
  cluster.run_ms(3000);
  ASSERT_FALSE(live.is_closed());
  EXPECT_EQ(live.create("/new").error, 0);
  cluster.run_ms(200);
  cluster.expect_equal_states();
}

TEST(Cluster, a_restarted_server_begins_a_new_stream) {
  Cluster cluster(3);
  cluster.settle();
  const unsigned here = cluster.follower();
  Client before = Client::with_session(cluster.server(here));
  before.create("/a");
  cluster.kill(here);
  cluster.run_ms(100);
  cluster.restart(here);
  cluster.settle();
  Client after = Client::with_session(cluster.server(here));
  EXPECT_EQ(after.create("/b").error, 0);
  EXPECT_EQ(after.create("/a").error, -110);
  cluster.expect_equal_states();
}

TEST(Cluster, what_a_peer_forwards_wrongly_never_gets_into_the_log) {  // S-301, R-316
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned peer = cluster.follower();
  const Term term = cluster.replica(leader).core().term();
  const formats::StreamId stream{.server = NodeId{peer}, .incarnation = Server::incarnation, .start = 2};
  const auto command = [&stream](wire::CommandKind kind, std::uint64_t number, std::string request = {}) {
    std::string bytes;
    wire::encode_command(bytes,
                         wire::Command{.kind = kind,
                                       .stream = stream,
                                       .number = number,
                                       .credentials = {},
                                       .opcode = kind == wire::CommandKind::client_request ? Opcode{77} : Opcode{},
                                       .request = request});
    return Blob::adopt(std::move(bytes));
  };
  std::string decided;
  wire::encode_term(decided, term);
  const std::vector<std::vector<Blob>> poison = {
      {Blob::copy("")},
      {Blob::copy("\x7f\x7f")},                                      // A newer version's.
      {command(wire::CommandKind::client_request, 1)},               // No such operation.
      {command(wire::CommandKind::create_session, 1, "x")},          // Half a request.
      {command(wire::CommandKind::abandoned, 2)},                    // Not its number.
      {command(wire::CommandKind::expire_session, 1, decided)},      // K-18: the leader's alone,
      {command(wire::CommandKind::delete_container, 1, "/a")},       // as this is.
      {command(wire::CommandKind::abandoned, 1), Blob::copy("...")}  // Sound up to here.
  };
  const Index last = cluster.replica(leader).core().log().last().index;
  for (const std::vector<Blob>& commands : poison) {
    EXPECT_FALSE(cluster.forge(peer, leader, formats::StreamWrites{term, stream, 1, commands}));
  }
  const std::vector<Blob> sound = {command(wire::CommandKind::abandoned, 1)};
  EXPECT_FALSE(cluster.forge(6 - leader - peer, leader, formats::StreamWrites{term, stream, 1, sound}));
  EXPECT_TRUE(cluster.forge(peer, leader, formats::StreamWrites{Term{raw(term) - 1}, stream, 1, sound}));  // Too late.
  cluster.run_ms(20);
  EXPECT_EQ(cluster.replica(leader).core().log().last().index, last);
  EXPECT_TRUE(cluster.forge(peer, leader, formats::StreamWrites{term, stream, 1, sound}));
  cluster.run_ms(20);
  EXPECT_EQ(cluster.replica(leader).core().log().last().index, next(last));
}

TEST(Cluster, takes_no_entry_from_a_leader_that_it_could_not_apply) {  // S-301, R-121
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned peer = cluster.follower();
  const raft::Core& core = cluster.replica(leader).core();
  const raft::LogId last = core.log().last();
  const auto append = [&](std::string_view command) {
    return raft::Message(raft::AppendRequest{.term = core.term(),
                                             .previous = last,
                                             .commit = last.index,
                                             .sequence = 1,
                                             .entries = {raft::Entry{.term = core.term(),
                                                                     .index = next(last.index),
                                                                     .kind = raft::EntryKind::command,
                                                                     .command = Blob::copy(command)}}});
  };
  EXPECT_FALSE(cluster.forge(leader, peer, append("\x7f\x7f")));
  EXPECT_EQ(cluster.replica(peer).core().log().last(), last);
}

}  // namespace
}  // namespace quorate::replica::testing
