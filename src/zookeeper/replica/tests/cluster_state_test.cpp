// The state of a cluster's servers: read barriers, a peer's snapshot in its place, digests compared, members (R-606,
//

#include <algorithm>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "zookeeper/replica/testing/cluster.hpp"

namespace quorate::replica::testing {
namespace {

using wire::Opcode;

bool has(Cluster& cluster, unsigned id, std::string_view path) {
  return cluster.replica(id).tree().find(path).has_value();
}

// Enough for `count` entries, a few at a time.
void write_entries(Cluster& cluster, Client& client, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    client.post(Opcode::set_data, set_body("/a", std::to_string(i)));
    if (i % 100 == 99) {
      cluster.run_ms(20);
    }
  }
  cluster.run_ms(200);
  client.take_all();
}

// the switch is in the log, so all promise the same; only who chose the level lease rests on clocks.
TEST(Cluster, reads_rest_on_a_lease_where_the_cluster_has_leases) {
  for (const bool has_leases : {false, true}) {
    ServerOptions options;
    options.switches.leases = has_leases;
    Cluster cluster(3, options);
    const unsigned leader = cluster.settle();
    cluster.run_ms(300);
    for (const auto& [level, by_lease] : {std::pair{"linearizable", false}, std::pair{"lease", has_leases}}) {
      Client client = Client::with_session(cluster.server(leader));
      client.send(request_frame(-4, wire::Opcode::auth, Body().number(0).text("quorate.read").buffer(level).bytes));
      cluster.run_ms(10);
      (void)client.take_all();
      const std::uint64_t before = cluster.replica(leader).core().reads_by_lease();
      client.post(wire::Opcode::get_data, watch_body("/"));
      cluster.run_ms(50);
      EXPECT_EQ(client.take_all().size(), 1U);
      EXPECT_EQ(cluster.replica(leader).core().reads_by_lease() - before, by_lease ? 1U : 0U) << level << has_leases;
    }
    cluster.kill(leader);
    cluster.run_until([&] { return cluster.leader() != 0 && cluster.leader() != leader; });
    cluster.restart(leader);
    cluster.run_ms(1000);
    cluster.expect_equal_states();
  }
}

TEST(ReadBarriers, pass_at_a_follower_once_it_has_what_was_committed) {  // R-705, READ-01
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned follower = cluster.follower();
  // It hears of commits late.
  std::vector<Packet> late;
  cluster.copies = [&late, follower](const Packet& packet) {
    const auto* message = std::get_if<raft::Message>(&packet.message);
    const bool is_append = message != nullptr && std::holds_alternative<raft::AppendRequest>(*message);
    if (raw(packet.to) == follower && is_append) {
      late.push_back(packet);
      return 0U;
    }
    return 1U;
  };
  Client client = Client::with_session(cluster.server(leader));
  ASSERT_EQ(client.create("/a").error, 0);
  ASSERT_FALSE(has(cluster, follower, "/a"));
  cluster.replica(follower).node().read_index(7, cluster.server(follower).now);
  cluster.run_ms(50);
  EXPECT_TRUE(cluster.machine(follower).reads.empty());
  cluster.copies = nullptr;
  cluster.run_until([&] { return !cluster.machine(follower).reads.empty(); });
  EXPECT_EQ(cluster.machine(follower).reads, std::vector<std::uint64_t>{7});
  EXPECT_TRUE(has(cluster, follower, "/a"));
}

TEST(ReadBarriers, are_asked_for_again_over_a_new_link) {  // at once, and not when an election timeout is over.
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned follower = cluster.follower();
  cluster.cut(leader);
  cluster.replica(follower).node().read_index(7, cluster.server(follower).now);
  cluster.run_ms(5);
  EXPECT_TRUE(cluster.machine(follower).reads.empty()) << "the question is lost";
  cluster.heal();
  cluster.run_ms(20);
  EXPECT_EQ(cluster.machine(follower).reads, std::vector<std::uint64_t>{7});
}

TEST(ReadBarriers, are_refused_while_nobody_leads) {  // R-320, RAFT-23
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned follower = cluster.follower();
  cluster.kill(leader);
  cluster.kill(6 - leader - follower);
  cluster.run_ms(3000);
  cluster.replica(follower).node().read_index(7, cluster.server(follower).now);
  cluster.run_ms(2);
  EXPECT_EQ(cluster.machine(follower).refused_reads, std::vector<std::uint64_t>{7});
  EXPECT_TRUE(cluster.replica(follower).node().is_serving());
}

TEST(Serving, begins_at_a_follower_with_a_state_that_is_not_old) {
  Cluster cluster(3);
  cluster.settle();
  const unsigned follower = cluster.follower();
  cluster.kill(follower);
  Client client = Client::with_session(cluster.server(cluster.leader()));
  ASSERT_EQ(client.create("/a").error, 0);
  cluster.restart(follower);
  cluster.run_until([&] { return cluster.replica(follower).node().is_serving(); });
  EXPECT_TRUE(has(cluster, follower, "/a"));
}

// Disks of one size fill up at nearly the same time. Whoever still has room leads; the others keep what room they have
// for votes, and all go on reading.
TEST(FullDisks, of_a_majority_end_the_writes_and_not_the_reads) {  // R-902, F-307
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned roomy = cluster.follower();
  const unsigned other = 6 - leader - roomy;
  Client client = Client::with_session(cluster.server(roomy));
  Client reader = Client::with_session(cluster.server(other));
  cluster.run_ms(100);
  cluster.replica(leader).node().disk().set_disk_space(node::DiskSpace::low);
  cluster.replica(other).node().disk().set_disk_space(node::DiskSpace::low);
  const Index before = cluster.replica(other).core().log().last().index;
  client.post(Opcode::create, create_body("/a", "x"));
  cluster.run_until([&] { return cluster.leader() == roomy; }, 1000);
  cluster.run_ms(5000);
  EXPECT_EQ(cluster.leader(), roomy);
  EXPECT_LE(cluster.replica(other).core().log().last().index, next(before)) << "but for a term's first entry";
  EXPECT_EQ(reader.call(Opcode::exists, watch_body("/a")).error, -101);
  EXPECT_TRUE(client.take_all().empty());
  cluster.replica(other).node().disk().set_disk_space(node::DiskSpace::enough);
  cluster.run_until([&] { return client.take_all().size() == 1; }, 3000);
}

TEST(FullDisks, do_not_keep_a_follower_from_a_new_term) {
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned full = cluster.follower();
  Client client = Client::with_session(cluster.server(leader));
  client.post(Opcode::create, create_body("/a", "x"));
  cluster.run_ms(100);
  const raft::Core& core = cluster.replica(full).core();
  const raft::LogId last = core.log().last();
  raft::Entry entry = core.log().at(last.index);
  entry.term = Term{raw(core.term()) + 1};
  entry.index = next(last.index);
  cluster.replica(full).node().disk().set_disk_space(node::DiskSpace::none);
  raft::AppendRequest append{
      .term = entry.term, .previous = last, .commit = last.index, .sequence = 1, .entries = {entry}};
  ASSERT_TRUE(cluster.forge(6 - leader - full, full, raft::Message(std::move(append))));
  EXPECT_EQ(core.term(), entry.term);
  EXPECT_EQ(core.log().last(), last);
}

// All who write are connected there, so nothing tells that the others have room: the leader asks, and clients go and
// see.
TEST(FullDisks, of_one_server_keep_nobody_from_writing_elsewhere) {  // R-902, F-307
  Cluster cluster(3);
  const unsigned full = cluster.settle();
  Client writer = Client::with_session(cluster.server(full), 40'000);
  Client reader = Client::with_session(cluster.server(full), 40'000);
  cluster.run_ms(100);
  cluster.replica(full).node().disk().set_disk_space(node::DiskSpace::low);
  EXPECT_EQ(writer.create("/a").error, -1);
  cluster.run_until([&] { return cluster.leader() != full; }, 1000);
  for (int second = 0; second < 12 && !writer.is_closed(); ++second) {
    cluster.server(full).front.set_leader_contact(cluster.server(full).now);
    writer.post(Opcode::create, create_body("/a"));
    EXPECT_EQ(reader.call(Opcode::exists, watch_body("/a")).error, -101);
    cluster.run_ms(1000);
  }
  EXPECT_TRUE(writer.is_closed());
  EXPECT_FALSE(reader.is_closed());
}

TEST(FullDisks, of_a_leader_pass_the_leadership_to_the_higher_priority) {
  for (const bool writes_at_leader : {true, false}) {
    Cluster cluster(3);
    const unsigned full = cluster.settle();
    const unsigned preferred = full == 3 ? 2 : 3;
    const unsigned other = 6 - full - preferred;
    Client writer = Client::with_session(cluster.server(writes_at_leader ? full : other));
    cluster.run_ms(100);
    cluster.replica(full).node().mutable_core().set_priority_of(NodeId{other}, 1);
    cluster.replica(full).node().disk().set_disk_space(node::DiskSpace::low);
    writer.post(Opcode::create, create_body("/a"));
    cluster.run_until([&] { return cluster.leader() == preferred; }, 1000);
  }
}

TEST(FullDisks, of_all_let_sessions_end) {
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  Client client = Client::with_session(cluster.server(cluster.follower()));
  cluster.run_ms(100);
  for (unsigned id = 1; id <= 3; ++id) {
    cluster.replica(id).node().disk().set_disk_space(node::DiskSpace::low);
  }
  client.post(Opcode::close_session);
  cluster.run_until([&] { return client.is_closed(); }, 1000);
  EXPECT_EQ(cluster.leader(), leader);
}

TEST(PeerSnapshots, replace_the_whole_state_and_end_its_clients_connections) {  // design chapter 6
  ServerOptions options;
  options.limits.tail_entries_max = 10;
  Cluster cluster(3, options);
  const unsigned leader = cluster.settle();
  const unsigned follower = cluster.follower();
  Client here = Client::with_session(cluster.server(leader), 40000);
  Client there = Client::with_session(cluster.server(follower), 40000);
  ASSERT_EQ(there.create("/a").error, 0);
  there.call(Opcode::get_data, watch_body("/a", true));
  // Its last write is applied everywhere but there.
  cluster.copies = [follower](const Packet& packet) { return raw(packet.to) == follower ? 0U : 1U; };
  there.post(Opcode::create, create_body("/b"));
  there.post(Opcode::create, create_body("/c"));
  cluster.run_ms(20);
  ASSERT_TRUE(has(cluster, leader, "/c"));
  write_entries(cluster, here, 300);
  cluster.take_snapshot(leader);
  cluster.copies = nullptr;
  cluster.run_until([&] { return has(cluster, follower, "/c"); });
  cluster.run_ms(20);
  EXPECT_TRUE(cluster.machine(follower).snapshot);
  EXPECT_TRUE(there.is_closed());
  EXPECT_EQ(cluster.server(follower).fates.at(there.connection().slot).reason, CloseReason::state_replaced);
  EXPECT_TRUE(there.take_all().empty());  // Nobody knows what became of them.

  Client again = Client::with_session(cluster.server(follower));
  EXPECT_EQ(again.create("/d").error, 0);  // The stream goes on.
  EXPECT_EQ(again.call(Opcode::exists, watch_body("/d")).error, 0);
  cluster.run_ms(200);
  cluster.expect_equal_states();
}

// A bit that flipped in memory, or a bug: the server has a session that its log does not give it.
void falsify(Cluster& cluster, unsigned id) {
  tree::Tree& tree = cluster.replica(id).tree();
  const tree::ApplyContext context{
      .zxid = tree.last_zxid(), .time = tree.last_time(), .session = {}, .credentials = {}};
  ASSERT_TRUE(tree.create_session(context, NodeId{100 + id}, 40000, tree::Password{}));
}

void expect_that_it_stops(bool is_leader) {
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned ill = is_leader ? leader : cluster.follower();
  Client client = Client::with_session(cluster.server(ill % 3 + 1), 40000);
  ASSERT_EQ(client.create("/a").error, 0);
  falsify(cluster, ill);
  write_entries(cluster, client, 600);
  cluster.run_ms(3000);
  ASSERT_TRUE(cluster.machine(ill).divergence);
  EXPECT_NE(cluster.machine(ill).divergence->find("differs from the majority's"), std::string::npos);
  EXPECT_FALSE(client.is_closed());
  EXPECT_EQ(client.create("/b").error, 0);  // The others go on.
  EXPECT_FALSE(cluster.machine(ill % 3 + 1).divergence);
}

TEST(StateDigests, a_follower_that_differs_stops) {
  expect_that_it_stops(false);
}

TEST(StateDigests, a_leader_that_differs_stops) {
  expect_that_it_stops(true);
}

TEST(StateDigests, without_a_majority_writes_stop) {
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  Client client = Client::with_session(cluster.server(leader), 40000);
  ASSERT_EQ(client.create("/a").error, 0);
  falsify(cluster, 1);
  falsify(cluster, 2);
  write_entries(cluster, client, 600);
  for (unsigned id = 1; id <= 3; ++id) {
    EXPECT_TRUE(cluster.replica(id).node().stats().disputed_at) << id;
    EXPECT_FALSE(cluster.machine(id).divergence) << id;
  }
  EXPECT_EQ(client.create("/b").error, -1);
  EXPECT_EQ(client.call(Opcode::get_data, watch_body("/a")).error, 0);  // Reads go on.
}

}  // namespace
}  // namespace quorate::replica::testing
