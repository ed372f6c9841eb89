// Changes of the members by ZooKeeper's reconfig, and /zookeeper/config (protocol 12; V63 to V66).

#include <gtest/gtest.h>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replicated_log/formats/feature_level.hpp"
#include "replicated_log/node/common/server_list.hpp"
#include "zookeeper/replica/state/reconfiguration.hpp"
#include "zookeeper/replica/testing/cluster.hpp"

namespace quorate::replica::testing {
namespace {

using wire::Opcode;

constexpr std::string_view config_path = tree::members_path;

std::string line_of(unsigned id, std::string_view role = "participant") {
  const std::string host = "s" + std::to_string(id);
  return "server." + std::to_string(id) + "=" + host + ":2888:3888:" + std::string(role) + ";" + host + ":2181";
}

std::string lines_of(const std::vector<unsigned>& ids) {
  std::string text;
  for (const unsigned id : ids) {
    text += (text.empty() ? "" : "\n") + line_of(id);
  }
  return text;
}

ServerOptions with_founders(unsigned founders) {
  ServerOptions options;
  options.switches.reconfig_enabled = true;
  options.front.super_digest = "bob:ikIaKsbtGweaHnb/jKn7OHqbunM=";
  for (unsigned id = 1; id <= founders; ++id) {
    const std::string line = line_of(id);
    options.members.push_back(raft::Member{
        .id = NodeId{id}, .incarnation_high = Server::incarnation, .address = line.substr(line.find('=') + 1)});
  }
  return options;
}

std::string reconfig_body(std::string_view joining, std::string_view leaving = null_bytes,
                          std::string_view new_members = null_bytes, std::int64_t version = -1) {
  return Body().buffer(joining).buffer(leaving).buffer(new_members).wide(version).bytes;  // Null is not empty.
}

Client super_client(Server& server) {
  Client client = Client::with_session(server, 30000);
  client.send(request_frame(-4, Opcode::auth, Body().number(0).text("digest").buffer("bob:pw").bytes));
  server.run();
  EXPECT_EQ(client.take_all().size(), 1U);
  return client;
}

struct Published {
  std::string servers;
  Zxid version{};
  std::int64_t mzxid = 0;
  std::int32_t node_version = 0;
};

Published read_published(const std::string& body) {
  wire::Reader reader(body);
  const std::string data(reader.read_buffer());
  const VersionedServers split = split_version(data);
  Published published{.servers = std::string(split.servers), .version = split.version};
  reader.read_long();
  published.mzxid = reader.read_long();
  reader.read_long();
  reader.read_long();
  published.node_version = reader.read_int();
  return published;
}

Published published(Client& client) {
  return read_published(client.call(Opcode::get_data, watch_body(config_path)).body);
}

// Answers to what was posted, when they have come.
std::vector<Reply> wait_for_reply(Cluster& cluster, Client& client, int limit_ms = 60'000) {
  std::vector<Reply> replies;
  cluster.run_until(
      [&] {
        for (Reply& reply : client.take_all()) {
          replies.push_back(std::move(reply));
        }
        return !replies.empty();
      },
      limit_ms);
  return replies;
}

TEST(Members, of_the_founders_are_published_by_their_first_leader) {  // V63
  Cluster cluster(3, with_founders(3));
  cluster.settle();
  for (unsigned id = 1; id <= 3; ++id) {
    Client client = Client::with_session(cluster.server(id));
    const Published now = published(client);
    EXPECT_EQ(now.servers, lines_of({1, 2, 3}));
    EXPECT_GT(now.version, Zxid{});
    EXPECT_EQ(raw(now.version), now.mzxid);
    EXPECT_EQ(now.node_version, -1);
  }
  cluster.run_ms(100);
  cluster.expect_equal_states();
}

TEST(Members, errors_come_in_zookeepers_order) {  // Protocol 12.2, V60, V64
  Cluster cluster(3, with_founders(3));
  cluster.settle();
  Client client = Client::with_session(cluster.server(cluster.follower()));
  EXPECT_EQ(client.call(Opcode::reconfig, reconfig_body(null_bytes, "3", null_bytes, 5)).error, -103);
  EXPECT_EQ(client.call(Opcode::reconfig, reconfig_body("zzz")).error, -8);
  EXPECT_EQ(client.call(Opcode::reconfig, reconfig_body(null_bytes, "99")).error, -102);
  EXPECT_EQ(client.call(Opcode::reconfig, reconfig_body(line_of(999, "observer"))).error, -102);
  EXPECT_EQ(client.call(Opcode::reconfig, "x").error, -5);
  Server alone;
  Client other = Client::with_session(alone);
  EXPECT_EQ(other.call(Opcode::reconfig, reconfig_body(null_bytes, "99")).error, -123);
  ServerOptions enabled;
  enabled.switches.reconfig_enabled = true;
  Server still_alone(enabled);
  Client third = Client::with_session(still_alone);
  EXPECT_EQ(third.call(Opcode::reconfig, reconfig_body(null_bytes, "99")).error, -6);
}

TEST(Members, one_leaves) {  // V66
  Cluster cluster(3, with_founders(3));
  const unsigned leader = cluster.settle();
  const unsigned caller = cluster.follower();
  const unsigned leaves = 6 - leader - caller;
  Client watcher = Client::with_session(cluster.server(leader));
  watcher.call(Opcode::get_data, watch_body(config_path, true));
  Client client = super_client(cluster.server(caller));
  client.call(Opcode::get_data, watch_body(config_path, true));
  const std::int32_t xid = client.post(Opcode::reconfig, reconfig_body(null_bytes, std::to_string(leaves)));
  const auto frames = wait_for_reply(cluster, client);
  ASSERT_EQ(frames.size(), 2U) << "its own watch first (protocol 2.4)";
  EXPECT_EQ(event_of(frames[0]), (std::pair<std::int32_t, std::string>{3, std::string(config_path)}));
  EXPECT_EQ(frames[1].xid, xid);
  EXPECT_EQ(frames[1].error, 0);
  const Published now = read_published(frames[1].body);
  EXPECT_EQ(now.servers, lines_of({std::min(leader, caller), std::max(leader, caller)}));
  EXPECT_EQ(raw(now.version), frames[1].zxid);
  EXPECT_EQ(now.mzxid, frames[1].zxid);
  EXPECT_EQ(now.node_version, -1);
  cluster.run_ms(10);
  EXPECT_EQ(watcher.take_all().size(), 1U);
  EXPECT_FALSE(raft::is_voter(cluster.replica(leader).core().configuration(), NodeId{leaves}));
  EXPECT_TRUE(cluster.replica(leader).node().changes().departed().empty()) << "it went for good";
  EXPECT_EQ(published(client).version, now.version);
}

// The next leader takes it back, whoever that is.
TEST(Members, who_goes_without_a_clients_asking_is_remembered_by_all) {
  Cluster cluster(3, with_founders(3));
  const unsigned leader = cluster.settle();
  const unsigned stays = cluster.follower();
  const NodeId lost{6 - leader - stays};
  std::vector<raft::Member> target = cluster.replica(leader).core().configuration().members;
  const std::string address = std::ranges::find(target, lost, &raft::Member::id)->address;
  std::erase_if(target, [lost](const raft::Member& member) { return member.id == lost; });
  ASSERT_TRUE(cluster.replica(leader).node().mutable_core().change_members(target));
  cluster.run_ms(100);
  for (const unsigned id : {leader, stays}) {
    EXPECT_EQ(cluster.replica(id).node().changes().departed(), (std::map<NodeId, std::string>{{lost, address}})) << id;
  }
  // Nor would anybody but the operator know that it is not wanted any more.
  Client client = super_client(cluster.server(leader));
  client.post(Opcode::reconfig, reconfig_body(null_bytes, std::to_string(raw(lost))));
  (void)wait_for_reply(cluster, client);
  EXPECT_TRUE(cluster.replica(leader).node().changes().departed().empty());
}

// It comes back under another incarnation, and no list that clients can read has it until it votes again.
TEST(Members, a_whole_list_does_not_expel_who_is_coming_back) {
  Cluster cluster(4, with_founders(3));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  const unsigned leader = cluster.leader();
  const unsigned stays = cluster.follower();
  const NodeId lost{6 - leader - stays};
  std::vector<raft::Member> target = cluster.replica(leader).core().configuration().members;
  raft::Member former = *std::ranges::find(target, lost, &raft::Member::id);
  std::erase_if(target, [lost](const raft::Member& member) { return member.id == lost; });
  ASSERT_TRUE(cluster.replica(leader).node().mutable_core().change_members(target));
  cluster.run_ms(100);
  former.incarnation_high += 1;
  former.role = raft::MemberRole::learner;
  target.push_back(former);
  ASSERT_TRUE(cluster.replica(leader).node().mutable_core().change_members(target));
  cluster.run_ms(100);
  cluster.replica(leader).node().changes().set_candidate(NodeId{4}, {.high = Server::incarnation, .low = 0});
  Client client = super_client(cluster.server(leader));
  const std::string wanted = lines_of({std::min(leader, stays), std::max(leader, stays), 4});
  client.post(Opcode::reconfig, reconfig_body(null_bytes, null_bytes, wanted));
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, 0);
  EXPECT_NE(raft::find_member(cluster.replica(leader).core().configuration(), lost), nullptr);
  EXPECT_TRUE(cluster.replica(leader).node().changes().departed().contains(lost)) << "its vote is still to come";
}

TEST(Members, the_leader_leaves) {
  Cluster cluster(3, with_founders(3));
  const unsigned leader = cluster.settle();
  Client client = super_client(cluster.server(leader));
  client.post(Opcode::reconfig, reconfig_body(null_bytes, std::to_string(leader)));
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, 0);
  cluster.run_until([&] { return cluster.leader() != 0 && cluster.leader() != leader; });
  Client other = Client::with_session(cluster.server(cluster.leader()));
  EXPECT_EQ(other.create("/after").error, 0);
}

// one in place of another, named as a whole membership.
TEST(Members, one_replaces_another) {
  Cluster cluster(4, with_founders(3));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  const unsigned leader = cluster.leader();
  const unsigned leaves = leader == 3 ? 2 : 3;
  const std::string wanted = lines_of({1, 5 - leaves, 4});
  Client client = super_client(cluster.server(leader));
  cluster.replica(leader).node().changes().set_candidate(NodeId{4},
                                                         raft::Incarnation{.high = Server::incarnation, .low = 0});
  client.post(Opcode::reconfig, reconfig_body(null_bytes, null_bytes, wanted));
  const auto replies = wait_for_reply(cluster, client);
  EXPECT_EQ(replies[0].error, 0);
  EXPECT_EQ(read_published(replies[0].body).servers, wanted);
  // The joint configuration is not it yet.
  const Replica& replica = cluster.replica(leader);
  EXPECT_EQ(read_published(replies[0].body).version, replica.zxid_of(replica.core().configuration_id().index));
  EXPECT_FALSE(raft::is_voter(cluster.replica(leader).core().configuration(), NodeId{leaves}));
  EXPECT_TRUE(raft::is_voter(cluster.replica(leader).core().configuration(), NodeId{4}));
}

TEST(Members, a_request_that_changes_nothing_makes_a_new_version) {  // Protocol 12.2
  Cluster cluster(3, with_founders(3));
  cluster.settle();
  Client client = super_client(cluster.server(cluster.follower()));
  const Published before = published(client);
  client.post(Opcode::reconfig, reconfig_body(null_bytes, "99", null_bytes, raw(before.version)));
  const auto replies = wait_for_reply(cluster, client);
  EXPECT_EQ(replies[0].error, 0);
  const Published after = published(client);
  EXPECT_EQ(after.servers, before.servers);
  EXPECT_GT(after.version, before.version);
}

TEST(Members, one_joins_when_it_has_caught_up) {
  Cluster cluster(4, with_founders(3));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  Client client = super_client(cluster.server(cluster.follower()));
  EXPECT_EQ(client.create("/a").error, 0);
  client.post(Opcode::reconfig, reconfig_body(line_of(4)));
  cluster.run_ms(100);
  EXPECT_TRUE(client.take_all().empty()) << "nobody knows the new server's data directory yet";
  for (unsigned id = 1; id <= 3; ++id) {
    cluster.replica(id).node().changes().set_candidate(NodeId{4},
                                                       raft::Incarnation{.high = Server::incarnation, .low = 0});
  }
  const auto replies = wait_for_reply(cluster, client);
  EXPECT_EQ(replies[0].error, 0);
  EXPECT_EQ(read_published(replies[0].body).servers, lines_of({1, 2, 3, 4}));
  cluster.run_ms(500);
  EXPECT_TRUE(raft::is_voter(cluster.replica(4).core().configuration(), NodeId{4}));
  cluster.expect_equal_states();
  Client there = Client::with_session(cluster.server(4));
  EXPECT_EQ(there.call(Opcode::exists, watch_body("/a")).error, 0);
}

// As with ZooKeeper: it has no vote that the others would miss. Nor does it leave a tombstone that keeps it away.
TEST(Members, an_observer_may_join_before_it_has_ever_run) {
  Cluster cluster(4, with_founders(3));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  Client client = super_client(cluster.server(cluster.leader()));
  for (int time = 0; time < 2; ++time) {
    client.post(Opcode::reconfig, reconfig_body(line_of(4, "observer")));
    const auto joined = wait_for_reply(cluster, client);
    ASSERT_EQ(joined[0].error, 0);
    EXPECT_EQ(read_published(joined[0].body).servers, lines_of({1, 2, 3}) + "\n" + line_of(4, "observer"));
    client.post(Opcode::reconfig, reconfig_body(null_bytes, "4"));
    const auto left = wait_for_reply(cluster, client);
    ASSERT_EQ(left[0].error, 0);
    EXPECT_EQ(read_published(left[0].body).servers, lines_of({1, 2, 3}));
  }
  EXPECT_EQ(client.call(Opcode::reconfig, reconfig_body(line_of(255, "observer"))).error, 0);
}

TEST(Members, an_observer_that_never_ran_gets_its_vote_when_it_comes) {
  Cluster cluster(4, with_founders(3));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  Client client = super_client(cluster.server(cluster.leader()));
  client.post(Opcode::reconfig, reconfig_body(line_of(4, "observer")));
  ASSERT_EQ(wait_for_reply(cluster, client)[0].error, 0);
  client.post(Opcode::reconfig, reconfig_body(line_of(4)));
  cluster.run_ms(100);
  EXPECT_TRUE(client.take_all().empty()) << "nobody knows its data directory yet";
  cluster.replica(cluster.leader()).node().changes().set_candidate(NodeId{4}, {.high = Server::incarnation, .low = 0});
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, 0);
  EXPECT_TRUE(raft::is_voter(cluster.replica(cluster.leader()).core().configuration(), NodeId{4}));
}

// Protocol 5.2: whoever is super may write anything there. It means nothing, and is gone with the next change.
TEST(Members, what_is_written_over_them_changes_nothing) {
  Cluster cluster(4, with_founders(3));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  const unsigned leader = cluster.leader();
  cluster.replica(leader).node().changes().set_candidate(NodeId{4}, {.high = Server::incarnation, .low = 0});
  Client client = super_client(cluster.server(leader));
  EXPECT_EQ(client.call(Opcode::set_data, set_body(config_path, "server.1=of no use")).error, 0);
  const unsigned leaves = cluster.follower();
  client.post(Opcode::reconfig, reconfig_body(line_of(4), std::to_string(leaves)));
  const auto changed = wait_for_reply(cluster, client);
  ASSERT_EQ(changed[0].error, 0);
  std::vector<unsigned> members{1, 2, 3, 4};
  std::erase(members, leaves);
  EXPECT_EQ(read_published(changed[0].body).servers, lines_of(members));
}

// Whoever asks is not to suffer from a server that the leader cannot give its vote, again and again.
TEST(Members, change_although_another_server_never_catches_up) {
  Cluster cluster(5, with_founders(4));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  const unsigned leader = cluster.leader();
  std::vector<raft::Member> members = cluster.replica(leader).core().configuration().members;
  const std::string line = line_of(9);
  members.push_back(raft::Member{
      .id = NodeId{9}, .incarnation_high = Server::incarnation, .address = line.substr(line.find('=') + 1)});
  ASSERT_TRUE(cluster.replica(leader).node().mutable_core().change_members(members));
  cluster.run_ms(100);
  Client client = super_client(cluster.server(leader));
  client.post(Opcode::reconfig, reconfig_body(null_bytes, std::to_string(cluster.follower())));
  EXPECT_EQ(wait_for_reply(cluster, client, 120'000)[0].error, 0);
}

// the data directory with which it was removed is not the one that is meant.
TEST(Members, who_was_removed_may_be_added_again_before_it_runs) {
  Cluster cluster(4, with_founders(3));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  Client client = super_client(cluster.server(cluster.leader()));
  cluster.replica(cluster.leader()).node().changes().set_candidate(NodeId{4}, {.high = Server::incarnation, .low = 0});
  client.post(Opcode::reconfig, reconfig_body(line_of(4, "observer")));
  ASSERT_EQ(wait_for_reply(cluster, client)[0].error, 0);
  client.post(Opcode::reconfig, reconfig_body(null_bytes, "4"));
  ASSERT_EQ(wait_for_reply(cluster, client)[0].error, 0);
  client.post(Opcode::reconfig, reconfig_body(line_of(4, "observer")));
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, 0);
}

// R-406, protocol 12.2: with the error that says so, and without a trace.
TEST(Members, who_never_comes_does_not_join) {
  Cluster cluster(3, with_founders(3));
  cluster.settle();
  Client client = super_client(cluster.server(cluster.follower()));
  const Published before = published(client);
  const std::int32_t xid = client.post(Opcode::reconfig, reconfig_body(line_of(4)));
  const std::int32_t behind = client.post(Opcode::create, create_body("/behind"));
  cluster.run_ms(100);
  EXPECT_FALSE(cluster.replica(1).tree().find("/behind")) << "nothing overtakes it";

  Client other = super_client(cluster.server(cluster.leader()));
  EXPECT_EQ(other.call(Opcode::reconfig, reconfig_body(null_bytes, "99")).error, -14);
  other.hang_up();

  std::vector<Reply> replies;
  int pings = 0;
  for (int second = 0; second < 40; ++second) {
    client.send(request_frame(-2, Opcode::ping));
    cluster.run_ms(1000);
    for (Reply& reply : client.take_all()) {
      if (reply.xid == -2) {
        ++pings;
      } else {
        replies.push_back(std::move(reply));
      }
    }
    ASSERT_EQ(pings, second + 1) << "a client that gets no answer leaves";
  }
  ASSERT_EQ(replies.size(), 2U);
  EXPECT_EQ(replies[0].xid, xid);
  EXPECT_EQ(replies[0].error, -13);
  EXPECT_EQ(replies[1].xid, behind);
  EXPECT_EQ(replies[1].error, 0);
  EXPECT_EQ(published(client).version, before.version);
  client.post(Opcode::reconfig, reconfig_body(null_bytes, "99"));
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, 0);
  cluster.run_ms(100);
  cluster.expect_equal_states();
}

// Nor does who was to join with it, and clients never hear of either.
TEST(Members, a_change_that_comes_to_nothing_shows_nothing) {  // Protocol 12.2
  Cluster cluster(3, with_founders(3));
  cluster.settle();
  for (unsigned id = 1; id <= 3; ++id) {
    cluster.replica(id).node().changes().set_candidate(NodeId{5},
                                                       raft::Incarnation{.high = Server::incarnation, .low = 0});
  }
  Client client = super_client(cluster.server(cluster.follower()));
  const Published before = published(client);
  client.post(Opcode::reconfig, reconfig_body(line_of(4, "observer") + "," + line_of(5)));
  for (int second = 0; second < 40; ++second) {
    client.send(request_frame(-2, Opcode::ping));
    cluster.run_ms(1000);
    const std::vector<Reply> replies = client.take_all();
    if (replies.size() > 1) {
      EXPECT_EQ(replies[replies[0].xid == -2 ? 1 : 0].error, -13);
      break;
    }
    ASSERT_LT(second, 39) << "it has an end";
  }
  EXPECT_EQ(published(client).version, before.version);
  EXPECT_EQ(published(client).servers, before.servers);
}

TEST(Members, pings_are_answered_while_a_change_is_under_way) {
  Cluster cluster(3, with_founders(3));
  cluster.settle();
  Client client = super_client(cluster.server(cluster.follower()));
  client.post(Opcode::reconfig, reconfig_body(line_of(4)));
  cluster.run_ms(100);
  client.send(request_frame(-2, Opcode::ping));
  cluster.run_ms(10);
  const auto replies = client.take_all();
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies[0].xid, -2);
}

// Design chapter 10: whoever leads next carries it out, and the caller notices a pause.
TEST(Members, pings_meanwhile_never_tell_of_an_older_state) {  // I-201
  ServerOptions options = with_founders(1);
  options.front.mail_a_call = options.front.events_a_call = 1;
  Server server(options);
  Client client = super_client(server);
  Client other = Client::with_session(server);
  client.post(Opcode::reconfig, reconfig_body(line_of(2)));
  server.run();
  other.create("/a");
  client.send(request_frame(-2, Opcode::ping));
  server.run();
  server.set_disk_slow(true);
  other.post(Opcode::create, create_body("/b"));
  other.post(Opcode::create, create_body("/c"));
  server.turn();
  server.finish_disk();
  while (server.replica.apply(64)) {
  }
  client.send(request_frame(-2, Opcode::ping));
  EXPECT_TRUE(server.front.serve(server.mail, server.now)) << "answers to others wait";
  server.set_disk_slow(false);
  server.run();
  const std::vector<Reply> pings = client.take_all();
  ASSERT_EQ(pings.size(), 2U);
  EXPECT_GE(pings[1].zxid, pings[0].zxid);
}

TEST(Members, a_change_outlives_its_leader) {
  Cluster cluster(4, with_founders(3));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  const unsigned leader = cluster.leader();
  const unsigned caller = leader == 1 ? 2 : 1;
  Client client = super_client(cluster.server(caller));
  client.post(Opcode::reconfig, reconfig_body(line_of(4)));
  cluster.run_ms(100);
  cluster.kill(leader);
  cluster.run_until([&] { return cluster.leader() != 0 && cluster.leader() != leader; });
  for (unsigned id = 1; id <= 3; ++id) {
    if (id != leader) {
      cluster.replica(id).node().changes().set_candidate(NodeId{4},
                                                         raft::Incarnation{.high = Server::incarnation, .low = 0});
    }
  }
  const auto replies = wait_for_reply(cluster, client);
  EXPECT_EQ(replies[0].error, 0);
  EXPECT_EQ(read_published(replies[0].body).servers, lines_of({1, 2, 3, 4}));
  cluster.restart(leader);
  cluster.run_ms(2000);
  cluster.expect_equal_states();
}

// The next leader brings its own reconfigEnabled: what was sent behind the reconfig must not overtake it.
TEST(Members, a_change_that_only_the_next_leader_allows_is_answered_in_its_turn) {
  ServerOptions options = with_founders(3);
  options.switches.reconfig_enabled = false;
  Cluster cluster(4, options);
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  const unsigned leader = cluster.leader();
  const unsigned caller = leader == 1 ? 2 : 1;
  for (unsigned id = 1; id <= 3; ++id) {
    if (id != leader) {
      cluster.kill(id);
      cluster.machine(id).options.switches.reconfig_enabled = true;
      cluster.restart(id);
      cluster.run_ms(1000);
    }
  }
  ASSERT_EQ(cluster.leader(), leader);
  Client client = super_client(cluster.server(caller));
  cluster.kill(leader);
  const std::int32_t change = client.post(Opcode::reconfig, reconfig_body(line_of(4)));
  const std::int32_t behind = client.post(Opcode::create, create_body("/behind"));
  cluster.run_until([&] { return cluster.leader() != 0 && cluster.leader() != leader; });
  cluster.run_ms(100);
  for (unsigned id = 1; id <= 3; ++id) {
    if (id != leader) {
      cluster.replica(id).node().changes().set_candidate(NodeId{4},
                                                         raft::Incarnation{.high = Server::incarnation, .low = 0});
    }
  }
  const auto first = wait_for_reply(cluster, client);
  ASSERT_EQ(first.size(), 1U);
  EXPECT_EQ(first[0].xid, change);
  EXPECT_EQ(read_published(first[0].body).servers, lines_of({1, 2, 3, 4}));
  const auto second = wait_for_reply(cluster, client);
  ASSERT_EQ(second.size(), 1U);
  EXPECT_EQ(second[0].xid, behind);
}

// The entry of the refused request is carried out again at each start, also when the file has server lines by then.
// Protocol 12.2, check 8. Only the server that takes the request has the setting, and all replicas decide alike.
TEST(Members, shrink_to_one_voter_and_add_an_observer_only_without_standalone) {
  Cluster cluster(2, with_founders(2));
  const unsigned stays = cluster.settle();
  const std::string leaves = std::to_string(3 - stays);
  Client client = super_client(cluster.server(stays));
  client.post(Opcode::reconfig, reconfig_body(null_bytes, leaves));
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, -8);
  cluster.replica(stays).node().changes().allow_single_voter(true);
  client.post(Opcode::reconfig, reconfig_body(line_of(3 - stays, "observer")));
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, 0);
  client.post(Opcode::reconfig, reconfig_body(line_of(3, "observer")));
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, 0);
  client.post(Opcode::reconfig, reconfig_body(null_bytes, std::to_string(stays)));
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, -8) << "no voter would be left";
  cluster.run_ms(100);
  cluster.expect_equal_states();
  client.post(Opcode::reconfig, reconfig_body(null_bytes, leaves + ",3"));
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, 0);
  EXPECT_EQ(published(client).servers, line_of(stays));
}

TEST(Members, a_refused_step_to_one_voter_stays_refused_when_the_log_is_replayed) {
  Cluster cluster(2, with_founders(2));
  Client client = super_client(cluster.server(cluster.settle()));
  client.post(Opcode::reconfig, reconfig_body(null_bytes, "2"));
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, -8);
  for (const unsigned id : {1U, 2U}) {
    cluster.kill(id);
    cluster.restart(id);
    cluster.replica(id).node().changes().allow_single_voter(true);
  }
  const unsigned leader = cluster.settle();
  cluster.run_ms(500);
  EXPECT_EQ(cluster.replica(leader).core().configuration().members.size(), 2U);
}

// Founders whose lines all have the client address 127.0.0.1, as Strimzi writes them.
ServerOptions with_loopback_clients(unsigned founders) {
  ServerOptions options = with_founders(founders);
  for (raft::Member& member : options.members) {
    member.address = member.address.substr(0, member.address.find(';')) + ";127.0.0.1:12181";
  }
  return options;
}

TEST(Members, a_reconfig_that_needs_a_higher_level_is_refused_until_the_pins_are_gone) {
  ServerOptions options = with_loopback_clients(3);
  options.feature_level = formats::first_feature_level;
  options.pinned_level = formats::base_feature_level - 1;
  Cluster cluster(3, options);
  const auto remove_a_follower = [&cluster] {
    Client client = super_client(cluster.server(cluster.settle()));
    client.post(Opcode::reconfig, reconfig_body(null_bytes, std::to_string(cluster.follower())));
    return wait_for_reply(cluster, client).at(0).error;
  };
  EXPECT_EQ(remove_a_follower(), -6);
  for (unsigned id = 1; id <= 3; ++id) {
    cluster.kill(id);
    cluster.machine(id).options.pinned_level = 0;
    cluster.restart(id);
  }
  EXPECT_EQ(remove_a_follower(), 0);
}

TEST(Members, what_a_lone_server_refused_stays_refused) {
  ServerOptions options = with_founders(0);
  Server alone(options);
  Client client = super_client(alone);
  EXPECT_EQ(client.call(Opcode::reconfig, reconfig_body(line_of(2))).error, -6);
  options.members = with_founders(1).members;
  const Server listed(alone.after_restart(options));
  EXPECT_GT(listed.replica.applied(), alone.replica.applied());
  EXPECT_FALSE(listed.replica.node().snapshot_header().pending_change.has_value());
}

// it goes on catching up after the refusal, shown to nobody. It must not get its vote once the operator has
// removed it, nor keep its machine from joining under another number.
TEST(Members, who_was_refused_can_be_removed_or_replaced) {
  for (const bool is_removed : {true, false}) {
    ServerOptions options = with_founders(3);
    options.timing.catch_up_us = 1'000'000;
    Cluster cluster(5, options);
    cluster.kill(4);
    cluster.run_until([&cluster] { return cluster.leader() != 0; });
    cluster.run_ms(100);
    Replica& leader = cluster.replica(cluster.leader());
    for (const unsigned id : {4U, 5U}) {
      leader.node().changes().set_candidate(NodeId{id}, {.high = Server::incarnation, .low = 0});
    }
    Client client = super_client(cluster.server(cluster.leader()));
    client.post(Opcode::reconfig, reconfig_body(line_of(4)));
    ASSERT_EQ(wait_for_reply(cluster, client)[0].error, -13);
    ASSERT_NE(raft::find_member(leader.core().configuration(), NodeId{4}), nullptr);
    const std::string moved = "server.5" + line_of(4).substr(line_of(4).find('='));
    client.post(Opcode::reconfig, is_removed ? reconfig_body(null_bytes, "4") : reconfig_body(moved));
    EXPECT_EQ(wait_for_reply(cluster, client)[0].error, 0);
    EXPECT_EQ(raft::find_member(leader.core().configuration(), NodeId{4}), nullptr) << is_removed;
    EXPECT_EQ(raft::is_voter(leader.core().configuration(), NodeId{5}), !is_removed);
  }
}

// else its refusal, which no other leader takes, would hold up everything behind it for ever.
TEST(Members, a_leader_that_is_cut_off_decides_nothing_about_a_change) {
  Cluster cluster(3, with_founders(3));
  const unsigned leader = cluster.settle();
  cluster.replica(leader).node().changes().set_candidate(NodeId{4},
                                                         raft::Incarnation{.high = Server::incarnation, .low = 0});
  Client client = super_client(cluster.server(cluster.follower()));
  client.post(Opcode::reconfig, reconfig_body(line_of(4)));
  cluster.run_ms(200);
  cluster.cut(leader);
  cluster.run_until([&] { return cluster.leader() != leader; });
  cluster.run_ms(1500);
  cluster.heal();
  cluster.run_ms(3000);
  Client there = Client::with_session(cluster.server(leader));
  EXPECT_EQ(there.create("/a").error, 0);
}

// its clients must not go on waiting for a cluster that it is no part of.
TEST(Members, who_was_removed_lets_its_clients_go) {
  Cluster cluster(3, with_founders(3));
  const unsigned leader = cluster.settle();
  const unsigned leaves = cluster.follower();
  Client client = super_client(cluster.server(leader));
  client.post(Opcode::reconfig, reconfig_body(null_bytes, std::to_string(leaves)));
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, 0);
  cluster.run_ms(100);
  EXPECT_NE(cluster.replica(leaves).node().contact().last_contact(), MonoTime{})
      << "its caller has one more question, perhaps";
  cluster.run_ms(1000);
  EXPECT_EQ(cluster.replica(leaves).node().contact().last_contact(), MonoTime{});
}

// carried out, the change would remove for good who has joined since it was asked for.
TEST(Members, a_change_that_does_not_know_of_a_new_member_is_refused) {
  Cluster cluster(5, with_founders(3));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  const unsigned leader = cluster.leader();
  Client client = super_client(cluster.server(cluster.follower()));
  client.post(Opcode::reconfig, reconfig_body(line_of(5)));
  cluster.run_ms(100);
  std::vector<raft::Member> members = cluster.replica(leader).core().configuration().members;
  const std::string line = line_of(4);
  members.push_back(raft::Member{
      .id = NodeId{4}, .incarnation_high = Server::incarnation, .address = line.substr(line.find('=') + 1)});
  ASSERT_TRUE(cluster.replica(leader).node().mutable_core().change_members(members));
  cluster.run_until([&] { return raft::is_voter(cluster.replica(leader).core().configuration(), NodeId{4}); });
  for (unsigned id = 1; id <= 3; ++id) {  // Whom the change waits for comes after all.
    cluster.replica(id).node().changes().set_candidate(NodeId{5},
                                                       raft::Incarnation{.high = Server::incarnation, .low = 0});
  }
  EXPECT_EQ(wait_for_reply(cluster, client)[0].error, -13);
  cluster.run_ms(500);
  EXPECT_EQ(published(client).servers, lines_of({1, 2, 3, 4}));
}

// The same by way of both majorities, which two voters fewer take: who has lost its vote is no new member, and
// an observer may be one.
TEST(Members, a_change_knows_who_is_new_in_joint_consensus) {
  for (const bool brings_observer : {false, true}) {
    Cluster cluster(6, with_founders(4));
    cluster.run_until([&cluster] { return cluster.leader() != 0; });
    cluster.run_ms(100);
    const unsigned leader = cluster.leader();
    const unsigned leaves = leader % 4 + 1;
    Client client = super_client(cluster.server(leader));
    client.post(Opcode::reconfig, reconfig_body(line_of(5), std::to_string(leaves)));
    cluster.run_ms(100);
    std::vector<raft::Member> members = cluster.replica(leader).core().configuration().members;
    const auto observer = [](unsigned id) {
      const std::string line = line_of(id, "observer");
      return raft::Member{.id = NodeId{id},
                          .incarnation_high = Server::incarnation,
                          .role = raft::MemberRole::learner,
                          .address = line.substr(line.find('=') + 1)};
    };
    for (const unsigned id : {leaves, leaves % 4 + 1}) {
      members[id - 1] = observer(id);
    }
    if (brings_observer) {
      members.push_back(observer(6));
    }
    ASSERT_TRUE(cluster.replica(leader).node().mutable_core().change_members(members));
    cluster.run_until([&] { return !raft::is_voter(cluster.replica(leader).core().configuration(), NodeId{leaves}); });
    cluster.replica(leader).node().changes().set_candidate(NodeId{5},
                                                           raft::Incarnation{.high = Server::incarnation, .low = 0});
    EXPECT_EQ(wait_for_reply(cluster, client)[0].error, brings_observer ? -13 : 0);
  }
}

TEST(Members, an_address_changes_by_an_entry_like_anything_else) {
  Cluster cluster(3, with_founders(3));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  const unsigned leader = cluster.leader();
  const unsigned moves = cluster.follower();
  std::vector<raft::Member> members = cluster.replica(leader).core().configuration().members;
  members[moves - 1].address = "elsewhere:2888:3888:participant;elsewhere:2181";
  ASSERT_TRUE(cluster.replica(leader).node().mutable_core().change_members(members));
  cluster.run_ms(100);
  for (unsigned id = 1; id <= 3; ++id) {
    EXPECT_EQ(cluster.replica(id).core().configuration().members, members) << id;
    EXPECT_TRUE(raft::is_voter(cluster.replica(id).core().configuration(), NodeId{moves})) << id;
  }
  EXPECT_EQ(cluster.leader(), leader);
}

TEST(Members, two_swap_their_addresses_while_clients_write) {
  Cluster cluster(3, with_founders(3));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  const unsigned leader = cluster.leader();
  std::vector<raft::Member> members = cluster.replica(leader).core().configuration().members;
  std::swap(members[0].address, members[2].address);
  Client writer = super_client(cluster.server(cluster.follower()));
  for (int write = 0; write < 100; ++write) {
    if (write == 50) {
      ASSERT_TRUE(cluster.replica(leader).node().mutable_core().change_members(members));
    }
    writer.post(Opcode::create, create_body("/" + std::to_string(write)));
    EXPECT_EQ(wait_for_reply(cluster, writer)[0].error, 0) << write;
  }
  for (unsigned id = 1; id <= 3; ++id) {
    EXPECT_EQ(cluster.replica(id).core().configuration().members, members) << id;
  }
  EXPECT_EQ(cluster.leader(), leader);
}

TEST(Members, a_pending_change_survives_in_snapshots) {
  Cluster cluster(4, with_founders(3));
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(100);
  Client client = super_client(cluster.server(cluster.follower()));
  client.post(Opcode::reconfig, reconfig_body(line_of(4)));
  cluster.run_ms(200);
  for (unsigned id = 1; id <= 3; ++id) {
    cluster.take_snapshot(id);
    cluster.kill(id);
  }
  for (unsigned id = 1; id <= 3; ++id) {
    cluster.restart(id);
    cluster.replica(id).node().changes().set_candidate(NodeId{4},
                                                       raft::Incarnation{.high = Server::incarnation, .low = 0});
  }
  cluster.run_until([&cluster] {
    const auto znode = cluster.replica(1).tree().find(config_path);
    return split_version(znode->data).servers == lines_of({1, 2, 3, 4});
  });
  cluster.run_ms(1000);
  cluster.expect_equal_states();
}

}  // namespace
}  // namespace quorate::replica::testing
