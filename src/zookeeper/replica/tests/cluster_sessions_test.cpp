// Sessions of a cluster: who judges them silent, and how it knows.

#include <gtest/gtest.h>
#include <string>
#include <variant>
#include <vector>

#include "replicated_log/node/state/state_digests.hpp"
#include "zookeeper/replica/sessions/session_expirer.hpp"
#include "zookeeper/replica/testing/cluster.hpp"

namespace quorate::replica::testing {
namespace {

using wire::Opcode;

constexpr int timeout_ms = 4000;

bool has_session(Cluster& cluster, unsigned id, const Client& client) {
  return cluster.replica(id).tree().sessions().find(SessionId{client.session.session}) != nullptr;
}

// Lets time pass while the client pings, as real ones do.
void ping_for(Cluster& cluster, Client& client, int milliseconds) {
  for (; milliseconds > 0; milliseconds -= 1000) {
    client.send(request_frame(-2, Opcode::ping));
    cluster.run_ms(1000);
  }
  client.take_all();
}

TEST(ClusterSessions, live_as_long_as_their_clients_speak_to_any_server) {
  Cluster cluster(3);
  cluster.settle();
  Client alive = Client::with_session(cluster.server(cluster.follower()), timeout_ms);
  Client silent = Client::with_session(cluster.server(cluster.follower()), timeout_ms);
  EXPECT_EQ(silent.create("/e", "", 1).error, 0);
  ping_for(cluster, alive, 3 * timeout_ms);
  EXPECT_FALSE(alive.is_closed());
  EXPECT_TRUE(silent.is_closed());
  for (unsigned id = 1; id <= 3; ++id) {
    EXPECT_TRUE(has_session(cluster, id, alive));
    EXPECT_FALSE(has_session(cluster, id, silent));
    EXPECT_FALSE(cluster.replica(id).tree().find("/e"));
  }
}

TEST(ClusterSessions, are_reported_again_by_a_server_that_led_for_a_while) {
  Cluster cluster(3);
  const unsigned first = cluster.settle();
  const unsigned second = cluster.follower();
  Client client = Client::with_session(cluster.server(second), timeout_ms);
  cluster.run_ms(300);
  client.send(request_frame(-2, Opcode::ping));
  cluster.run_ms(2);  // Heard there, and not reported.
  ASSERT_TRUE(cluster.replica(first).node().mutable_core().transfer_leadership(NodeId{second}));
  cluster.run_until([&] { return cluster.leader() == second; });
  cluster.run_ms(100);
  ASSERT_TRUE(cluster.replica(second).node().mutable_core().transfer_leadership(NodeId{first}));
  cluster.run_until([&] { return cluster.leader() == first; });
  ping_for(cluster, client, 3 * timeout_ms);
  EXPECT_FALSE(client.is_closed());
  EXPECT_TRUE(has_session(cluster, first, client));
}

TEST(ClusterSessions, live_on_though_their_last_word_was_lost_with_a_link) {  // I-206
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned here = cluster.follower();
  Client client = Client::with_session(cluster.server(here), timeout_ms);
  cluster.run_ms(3000);
  client.send(request_frame(-2, Opcode::ping));
  cluster.copies = [](const Packet& packet) {
    return std::holds_alternative<formats::ApplicationMessage>(packet.message) ? 0U : 1U;
  };
  cluster.run_ms(500);  // Its report is on the way when the link breaks.
  cluster.copies = nullptr;
  cluster.replica(here).node().connected(NodeId{leader});
  cluster.run_ms(timeout_ms - 501);
  EXPECT_TRUE(has_session(cluster, leader, client));
}

TEST(ClusterSessions, never_expire_before_their_timeout) {  // I-206
  Cluster cluster(3);
  cluster.settle();
  Client client = Client::with_session(cluster.server(cluster.follower()), timeout_ms);
  cluster.run_ms(900);
  client.send(request_frame(-2, Opcode::ping));
  const unsigned leader = cluster.leader();
  cluster.run_ms(timeout_ms - 1);
  EXPECT_TRUE(has_session(cluster, leader, client));
  cluster.run_ms(2000 + 1000);  // A tick, and what peers may be late.
  EXPECT_FALSE(has_session(cluster, leader, client));
}

TEST(ClusterSessions, get_their_full_timeout_from_a_new_leader) {
  Cluster cluster(3);
  const unsigned old = cluster.settle();
  Client client = Client::with_session(cluster.server(old), timeout_ms);  // Nobody else heard it last.
  cluster.run_ms(timeout_ms / 2);
  cluster.kill(old);
  cluster.run_until([&cluster] { return cluster.leader() != 0; });
  cluster.run_ms(timeout_ms - 1);
  EXPECT_TRUE(has_session(cluster, cluster.leader(), client));
  cluster.run_ms(2000 + 1000);
  EXPECT_FALSE(has_session(cluster, cluster.leader(), client));
}

TEST(ClusterSessions, are_not_ended_by_a_leader_that_was_deposed_meanwhile) {  // K-18
  Cluster cluster(3);
  const unsigned old = cluster.settle();
  Client client = Client::with_session(cluster.server(cluster.follower()), timeout_ms);
  MonoTime due{};
  cluster.replica(old).expirer().expiry().for_each_bucket(
      [&due](MonoTime expires, const std::vector<SessionId>&) { due = expires; });
  cluster.run_until([&] { return cluster.server(old).now >= after_ms(due, 500); });
  ASSERT_TRUE(has_session(cluster, old, client));
  // Cut off just before it decides that the session is over.
  const Index last = cluster.replica(old).core().log().last().index;
  cluster.cut(old);
  cluster.run_until([&] { return cluster.replica(old).core().log().last().index > last; }, 900);
  cluster.run_until([&cluster, old] { return cluster.leader() != old; });
  client.send(request_frame(-2, Opcode::ping));
  cluster.heal();
  ping_for(cluster, client, 2 * timeout_ms);
  EXPECT_TRUE(has_session(cluster, cluster.leader(), client));
  EXPECT_FALSE(client.is_closed());
  Client later = Client::with_session(cluster.server(old));  // Its stream goes on behind what was given up.
  EXPECT_EQ(later.create("/a").error, 0);
  cluster.run_ms(200);
  cluster.expect_equal_states();
}

// R-717, F-308: its clients would wait for ever for what it may not apply, though it hears the leader.
TEST(ClusterSessions, contact_with_a_leader_is_worth_nothing_too_far_ahead_of_the_disk) {
  ServerOptions options;
  options.limits.ahead_bytes_max = 1000;
  options.timing.stall_us = 10'000'000;
  Cluster cluster(3, options);
  const unsigned leader = cluster.settle();
  const unsigned follower = cluster.follower();
  cluster.server(follower).set_disk_slow(true);
  cluster.run_ms(2000);
  const auto silence_us = [&] {
    return elapsed_us(cluster.replica(follower).node().contact().last_contact(), cluster.server(follower).now);
  };
  EXPECT_LE(silence_us(), 150'000) << "there was nothing to apply";
  Client client = Client::with_session(cluster.server(leader));
  EXPECT_EQ(client.create("/a").error, 0);
  cluster.run_ms(3000);
  EXPECT_LE(silence_us(), 150'000) << "the write was within the bound";
  EXPECT_EQ(client.create("/b", std::string(1000, 'x')).error, 0);
  cluster.run_ms(3000);
  EXPECT_GE(silence_us(), 2'500'000);
  cluster.server(follower).set_disk_slow(false);
  cluster.run_ms(500);
  EXPECT_LE(silence_us(), 150'000);
}

ServerOptions with_sync_limit() {
  ServerOptions options;
  options.timing.stall_us = 10'000'000;
  return options;
}

// As ping_for(), and the front of server `id` learns about its contact as it does in a server.
void ping_with_contact(Cluster& cluster, unsigned id, Client& client, int milliseconds) {
  for (int passed = 0; passed < milliseconds; passed += 50) {
    const Replica& replica = cluster.replica(id);
    cluster.server(id).front.set_leader_contact(replica.node().contact().last_contact());
    if (passed % 500 == 0 && !client.is_closed()) {
      client.send(request_frame(-2, Opcode::ping));
    }
    cluster.run_ms(50);
  }
}

TEST(ClusterSessions, clients_of_a_leader_or_follower_do_not_wait_for_its_flush) {  // F-308
  for (const bool leads : {false, true}) {
    Cluster cluster(3, with_sync_limit());
    const unsigned leader = cluster.settle();
    const unsigned slow = leads ? leader : cluster.follower();
    Client client = Client::with_session(cluster.server(slow), timeout_ms);
    cluster.server(slow).set_disk_slow(true);
    const Index durable = cluster.replica(slow).core().durable_index();
    EXPECT_EQ(client.create("/a").error, 0);
    ping_with_contact(cluster, slow, client, 8000);
    ASSERT_FALSE(client.is_closed());
    EXPECT_EQ(client.create("/b").error, 0);
    EXPECT_EQ(cluster.replica(slow).core().durable_index(), durable);
    EXPECT_GT(cluster.replica(slow).core().ahead_bytes(), 0U);
    cluster.server(slow).set_disk_slow(false);
    cluster.run_ms(500);
    EXPECT_EQ(cluster.replica(slow).core().ahead_bytes(), 0U);
    cluster.expect_equal_states();
  }
}

TEST(ClusterSessions, clients_move_away_when_a_flush_exceeds_the_sync_limit) {  // R-717, F-308
  Cluster cluster(3, with_sync_limit());
  cluster.settle();
  const unsigned follower = cluster.follower();
  Client client = Client::with_session(cluster.server(follower), timeout_ms);
  cluster.server(follower).set_disk_slow(true);
  EXPECT_EQ(client.create("/a").error, 0);
  ping_with_contact(cluster, follower, client, 9500);
  EXPECT_FALSE(client.is_closed());
  ping_with_contact(cluster, follower, client, 1000);
  EXPECT_TRUE(client.is_closed());
}

// The expired session may be one that is connected here, and its client must not go on believing in its locks.
TEST(ClusterSessions, a_slow_flush_does_not_hide_an_expiry) {  // R-717, I-206
  Cluster cluster(3, with_sync_limit());
  const unsigned leader = cluster.settle();
  const unsigned follower = cluster.follower();
  Client client = Client::with_session(cluster.server(follower), timeout_ms);
  Client elsewhere = Client::with_session(cluster.server(leader), 40'000);
  cluster.copies = [](const Packet& packet) {
    return std::holds_alternative<formats::ApplicationMessage>(packet.message) ? 0U : 1U;
  };
  cluster.server(follower).set_disk_slow(true);
  EXPECT_EQ(elsewhere.create("/a").error, 0);
  for (int round = 0; round < 90 && has_session(cluster, leader, client); ++round) {
    ping_with_contact(cluster, follower, client, 100);
  }
  ASSERT_FALSE(has_session(cluster, leader, client));
  ping_with_contact(cluster, follower, client, 100);
  ASSERT_LT(cluster.replica(follower).core().flush_wait_us(), 10'000'000);
  EXPECT_TRUE(client.is_closed());
}

TEST(ClusterSessions, a_flush_of_something_else_shows_that_the_leaders_disk_works) {
  Cluster cluster(3, with_sync_limit());
  const unsigned leader = cluster.settle();
  Client client = Client::with_session(cluster.server(leader), 40'000);
  cluster.server(leader).set_disk_slow(true);
  client.post(Opcode::set_data, set_body("/", ""));
  cluster.run_ms(6000);
  cluster.replica(leader).node().persisted(raft::PersistToken{});
  cluster.run_ms(9000);
  EXPECT_EQ(cluster.leader(), leader);
  cluster.run_ms(2500);
  EXPECT_NE(cluster.leader(), leader);
}

// On full copy-on-write file systems no vote can be written, so a leader that stepped down would have no successor.
TEST(ClusterSessions, a_leader_that_cannot_overwrite_stays_until_a_majority_can) {
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  Client client = Client::with_session(cluster.server(leader), 40'000);
  const auto set_full = [&cluster](unsigned id, bool is_full) {
    cluster.server(id).set_disk_slow(is_full);
    cluster.replica(id).node().mutable_core().set_overwrites_fail(is_full);
  };
  for (unsigned id = 1; id <= 3; ++id) {
    set_full(id, true);
  }
  client.post(Opcode::set_data, set_body("/", ""));
  cluster.run_ms(8000);
  EXPECT_EQ(cluster.leader(), leader);
  for (unsigned id = 1; id <= 3; ++id) {
    set_full(id, id == leader);
  }
  cluster.run_until([&] { return cluster.leader() != leader && cluster.leader() != 0; });
}

// heartbeats arrive and say nothing newer than what is here; the leader's digests do.
TEST(ClusterSessions, contact_with_a_leader_is_worth_nothing_on_a_path_that_loses_entries) {
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned follower = cluster.follower();
  const auto silence_us = [&] {
    return elapsed_us(cluster.replica(follower).node().contact().last_contact(), cluster.server(follower).now);
  };
  cluster.copies = [follower](const Packet& packet) {
    const auto* message = std::get_if<raft::Message>(&packet.message);
    const auto* append = message != nullptr ? std::get_if<raft::AppendRequest>(message) : nullptr;
    return packet.to == NodeId{follower} && append != nullptr && !append->entries.empty() ? 0U : 1U;
  };
  Client client = Client::with_session(cluster.server(leader));
  client.post(Opcode::set_data, set_body("/", ""));  // One is enough.
  cluster.run_ms(3000);
  ASSERT_LT(cluster.replica(follower).tree().last_zxid(), cluster.replica(leader).tree().last_zxid());
  EXPECT_GE(silence_us(), 2'400'000);
  cluster.copies = nullptr;
  cluster.run_ms(1000);
  EXPECT_LE(silence_us(), 150'000);
}

// an overloaded server that is two seconds late and goes on serves its clients two seconds late, not
// four.
TEST(ClusterSessions, contact_with_a_leader_is_as_old_as_what_is_applied) {
  constexpr int late_by = 2000;  // Milliseconds, and entries.
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned follower = cluster.follower();
  const auto is_digest = [](const Packet& packet) {
    return std::holds_alternative<formats::StateDigest>(packet.message);
  };
  cluster.copies = [&is_digest](const Packet& packet) { return is_digest(packet) ? 0U : 1U; };
  Client client = Client::with_session(cluster.server(leader));
  std::int64_t longest_us = 0;
  for (int ms = 0; ms < 5 * late_by; ++ms) {
    client.post(Opcode::set_data, set_body("/", ""));
    cluster.run_ms(1);
    const Replica& late = cluster.replica(follower);
    const std::uint64_t told = raw(late.applied()) + late_by;
    if (ms % 50 == 0 && told % node::StateDigests::interval != 0) {
      ASSERT_TRUE(cluster.forge(leader, follower, formats::StateDigest{.index = Index{told}, .digest = 0}));
    }
    if (ms > late_by) {
      longest_us = std::max(longest_us, elapsed_us(late.node().contact().last_contact(), cluster.server(follower).now));
    }
  }
  EXPECT_GT(longest_us, 1'800'000);
  EXPECT_LT(longest_us, 2'400'000);
}

TEST(ClusterSessions, contact_with_a_leader_is_lost_with_the_quorum) {
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned follower = cluster.follower();
  const auto silence_us = [&cluster](unsigned id) {
    return elapsed_us(cluster.replica(id).node().contact().last_contact(), cluster.server(id).now);
  };
  cluster.run_ms(500);
  for (unsigned id = 1; id <= 3; ++id) {
    EXPECT_LE(silence_us(id), 150'000) << id;
  }
  cluster.cut(follower);
  cluster.cut(6 - leader - follower);
  cluster.run_ms(3000);
  for (unsigned id = 1; id <= 3; ++id) {
    EXPECT_GE(silence_us(id), 2'800'000) << id;
    EXPECT_LE(silence_us(id), 3'200'000) << id;  // The former leader's as well: it did have a quorum.
    EXPECT_TRUE(cluster.replica(id).node().is_serving()) << id;
  }
}

}  // namespace
}  // namespace quorate::replica::testing
