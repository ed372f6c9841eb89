// Tests the timestamps of entries and the lifetime of TTL znodes while wall clocks are wrong.

#include <gtest/gtest.h>

#include "replicated_log/node/state/clock_keeper.hpp"
#include "zookeeper/replica/testing/cluster.hpp"

namespace quorate::replica::testing {
namespace {

constexpr std::int64_t one_hour_ms = 3'600'000;

// A cluster whose wall clocks the test sets, and that knows the true time.
class TimedCluster : public Cluster {
 public:
  explicit TimedCluster(unsigned servers)
      : Cluster(servers, {.switches = {.extended_types = true}, .container_check_ms = 100}) {}

  [[nodiscard]] std::int64_t true_ms(unsigned id) {
    const ServerOptions start;
    return raw(start.wall) + elapsed_us(start.now, server(id).now) / 1000;
  }
  void set_clock(unsigned id, std::int64_t error_ms) { server(id).wall = WallTime{true_ms(id) + error_ms}; }
  void set_clocks(std::int64_t error_ms) {
    for (unsigned id = 1; id <= size(); ++id) {
      set_clock(id, error_ms);
    }
  }

  // Creates a znode through the leader, and returns how far its ctime is from the true time.
  std::int64_t create(const std::string& path, std::int64_t ttl_ms = 0) {
    const unsigned id = leader();
    Client client(server(id));
    client.send(connect_frame(40'000));
    run_until([&] { return client.take_connected().has_value(); });
    const bool has_ttl = ttl_ms > 0;
    client.post(has_ttl ? wire::Opcode::create_ttl : wire::Opcode::create,
                has_ttl ? create_body(path, "", 5) + Body().wide(ttl_ms).bytes : create_body(path));
    run_until([&] { return has(path); });
    return raw(replica(id).tree().find(path)->stat.ctime) - true_ms(id);
  }
  [[nodiscard]] bool has(const std::string& path) { return replica(leader()).tree().find(path).has_value(); }
  // Runs until the znode is gone, and returns the true time then.
  std::int64_t end_of(const std::string& path) {
    run_until([&] { return !has(path); }, 30'000);
    return true_ms(leader());
  }
  void lead(unsigned id) {
    if (leader() != id) {
      ASSERT_TRUE(replica(leader()).node().mutable_core().transfer_leadership(NodeId{id}));
      run_until([&] { return replica(id).node().is_ready_leader(); });
    }
  }
  void correct_time_at(unsigned id) {
    ASSERT_TRUE(replica(id).correct_time(replica(id).node().clock().agreed_time().value(), WallTime{}));
    run_ms(50);
  }
};

void expect_close(std::int64_t found_ms, std::int64_t wanted_ms) {
  EXPECT_GE(found_ms, wanted_ms - 20);
  EXPECT_LE(found_ms, wanted_ms + 250);
}

TEST(ClusterTime, one_wrong_clock_changes_no_time_and_no_ttl) {
  for (const unsigned servers : {1U, 2U, 3U}) {
    for (const std::int64_t error_ms : {one_hour_ms, -one_hour_ms}) {
      SCOPED_TRACE(std::to_string(servers) + " servers, error " + std::to_string(error_ms));
      TimedCluster cluster(servers);
      const unsigned leader = cluster.settle();
      const std::int64_t start_ms = cluster.true_ms(leader);
      cluster.create("/ttl", 5000);
      cluster.set_clock(leader, error_ms);
      cluster.run_ms(3000);
      expect_close(cluster.create("/during"), 0);
      cluster.set_clock(leader, 0);
      expect_close(cluster.end_of("/ttl"), start_ms + 5000);
      expect_close(cluster.create("/after"), 0);
    }
  }
}

TEST(ClusterTime, a_server_that_starts_with_a_wrong_clock_and_is_elected_continues_the_time) {
  TimedCluster cluster(3);
  cluster.settle();
  const unsigned wrong = cluster.follower();
  cluster.set_clock(wrong, one_hour_ms);
  cluster.kill(wrong);
  cluster.restart(wrong);
  cluster.set_clock(wrong, one_hour_ms);
  cluster.settle();
  cluster.lead(wrong);
  expect_close(cluster.create("/a"), 0);
}

TEST(ClusterTime, a_ttl_ends_even_if_no_leader_lasts_for_a_check_interval) {
  TimedCluster cluster(3);
  cluster.settle();
  cluster.create("/ttl", 500);
  for (int changes = 0; changes < 40; ++changes) {
    cluster.lead((cluster.leader() % 3) + 1);
    cluster.run_ms(30);
  }
  EXPECT_FALSE(cluster.has("/ttl"));
}

TEST(ClusterTime, a_pause_is_not_added_to_the_entries_that_arrived_during_it) {
  TimedCluster cluster(3);
  const unsigned first = cluster.settle();
  const unsigned paused = cluster.follower();
  const unsigned second = 6 - first - paused;
  cluster.machine(paused).is_up = false;  // Pause the server, so that its last clock readings become 300 ms old.
  cluster.run_ms(300);
  cluster.machine(paused).is_up = true;
  std::vector<Packet> waiting;
  cluster.copies = [&](const Packet& packet) {
    if (packet.to == NodeId{paused} && !std::holds_alternative<formats::ClockReading>(packet.message)) {
      waiting.push_back(packet);
    }
    return packet.to == NodeId{paused} ? 0U : 1U;
  };
  cluster.create("/a");
  cluster.lead(second);
  // The paused server wakes up, and reads its messages before its clocks.
  for (const Packet& packet : waiting) {
    ASSERT_TRUE(cluster.forge(static_cast<unsigned>(raw(packet.from)), paused, packet.message));
  }
  std::ignore = cluster.forge(second, paused, formats::StreamExpected{});
  ASSERT_GT(raw(cluster.replica(paused).core().newest_time()), cluster.true_ms(paused) + 100);
  cluster.server(paused).advance_ms(300);
  cluster.step();
  EXPECT_LE(raw(cluster.replica(paused).node().clock().log_time()), cluster.true_ms(second) + 20);
}

TEST(ClusterTime, the_first_leader_of_a_cluster_does_not_trust_its_own_clock) {
  for (const std::int64_t error_ms : {one_hour_ms, -one_hour_ms}) {
    const unsigned first = TimedCluster(3).settle();
    TimedCluster cluster(3);
    cluster.set_clock(first, error_ms);
    ASSERT_EQ(cluster.settle(), first);
    expect_close(cluster.create("/a"), 0);
  }
}

TEST(ClusterTime, a_short_step_of_all_clocks_is_ignored) {
  TimedCluster cluster(3);
  cluster.settle();
  cluster.set_clocks(one_hour_ms);
  cluster.run_ms(1500);
  cluster.set_clocks(0);
  cluster.run_ms(3000);
  expect_close(cluster.create("/a"), 0);
}

TEST(ClusterTime, clocks_that_were_all_behind_are_followed_and_the_next_leader_ends_no_ttl_early) {
  TimedCluster cluster(3);
  cluster.set_clocks(-one_hour_ms);
  const std::int64_t start_ms = cluster.true_ms(cluster.settle());
  expect_close(cluster.create("/ttl", 9000), -one_hour_ms);
  cluster.set_clock(1, 0);
  cluster.run_ms(3000);
  expect_close(cluster.create("/minority"), -one_hour_ms);
  cluster.set_clock(2, 0);
  cluster.run_ms(2500);
  expect_close(cluster.create("/majority"), 0);
  cluster.lead(cluster.follower());
  expect_close(cluster.end_of("/ttl"), start_ms + 9000);
}

TEST(ClusterTime, a_time_that_is_slightly_ahead_returns_by_itself) {
  TimedCluster cluster(3);
  cluster.set_clocks(600);
  cluster.settle();
  cluster.set_clocks(0);
  cluster.run_ms(8000);
  EXPECT_LE(cluster.create("/a"), 20);
}

TEST(ClusterTime, a_sole_voter_follows_a_step_that_lasts) {
  Server server;
  server.wall = WallTime{raw(server.wall) + one_hour_ms};
  server.turn();
  server.advance_ms(node::ClockKeeper::alone_patience_ms - 1);
  server.turn();
  EXPECT_EQ(server.replica.node().clock().error_ms(), -one_hour_ms);
  server.advance_ms(1);
  server.turn();
  EXPECT_EQ(server.replica.node().clock().log_time(), server.wall);
}

TEST(ClusterTime, a_sole_voter_that_started_behind_its_log_follows_the_repair_soon) {
  Server before;
  Client::with_session(before).create("/a");
  ServerOptions options = before.after_restart({});
  options.wall = WallTime{5};
  Server after(options);
  after.wall = WallTime{raw(before.wall) + one_hour_ms};
  after.turn();
  after.advance_ms(node::ClockKeeper::majority_patience_ms);
  after.turn();
  EXPECT_EQ(after.replica.node().clock().log_time(), after.wall);
}

TEST(ClusterTime, a_correction_sets_the_time_and_leaves_ttls_what_they_had) {
  TimedCluster cluster(3);
  cluster.set_clocks(one_hour_ms);
  const std::int64_t start_ms = cluster.true_ms(cluster.settle());
  cluster.create("/before", 6000);
  cluster.set_clocks(0);
  cluster.run_ms(1500);
  const unsigned asked = cluster.follower();
  expect_close(cluster.replica(asked).node().clock().error_ms().value(), one_hour_ms);
  const WallTime stored = cluster.replica(asked).core().newest_time();
  cluster.correct_time_at(asked);
  cluster.correct_time_at(cluster.leader());
  EXPECT_GE(cluster.replica(asked).core().newest_time(), stored);
  const std::int64_t corrected_ms = cluster.true_ms(cluster.leader());
  expect_close(cluster.create("/after", 8000), 0);

  cluster.take_snapshot(asked);
  cluster.kill(asked);
  cluster.restart(asked);
  cluster.settle();
  cluster.lead(asked);
  expect_close(cluster.end_of("/before"), start_ms + 6000);
  expect_close(cluster.end_of("/after"), corrected_ms + 8000);
  EXPECT_EQ(cluster.replica(asked).node().clock().error_ms(), 0);
  cluster.run_ms(50);
  cluster.expect_equal_states();
}

}  // namespace
}  // namespace quorate::replica::testing
