// How a cluster reaches the highest feature level, and what is refused until then.

#include <gtest/gtest.h>
#include <string>
#include <variant>
#include <vector>

#include "zookeeper/replica/testing/cluster.hpp"

namespace quorate::replica::testing {
namespace {

// Three servers at level 1, which all run a release that honours a pin of 12.
class OldCluster : public ::testing::Test {
 protected:
  static constexpr std::uint32_t first = formats::first_feature_level;
  static constexpr std::uint32_t base = formats::base_feature_level;
  static constexpr std::uint32_t pin = base - 1;

  node::FeatureLevels& levels(unsigned id) { return cluster.replica(id).node().levels(); }
  std::uint32_t level_at(unsigned id) { return cluster.replica(id).node().state().feature_level(); }
  // Restarts a server without its pin. It remembers only `reports`.
  void upgrade(unsigned id, const std::vector<node::ReportedLevel>& reports = {}) {
    cluster.kill(id);
    cluster.machine(id).options.pinned_level = 0;
    cluster.restart(id);
    levels(id).restore(reports);
  }
  // Returns the stored reports of a server that has heard this from `member`.
  std::vector<node::ReportedLevel> heard(unsigned member, std::uint32_t level, std::uint32_t its_pin) {
    const raft::Member& found = *raft::find_member(cluster.replica(member).core().configuration(), NodeId{member});
    return {{.server = found.id,
             .incarnation = {.high = found.incarnation_high, .low = found.incarnation_low},
             .level = level,
             .pin = its_pin}};
  }
  // Server 3 goes down, and the others are upgraded. Returns the leader.
  unsigned upgrade_without_third(const std::vector<node::ReportedLevel>& reports) {
    cluster.kill(3);
    upgrade(1, reports);
    upgrade(2, reports);
    return cluster.settle();
  }
  // Returns a client of this server, which has created /a.
  Client client_of(unsigned id) {
    Client client = Client::with_session(cluster.server(id), 40'000);
    client.post(wire::Opcode::create, create_body("/a"));
    EXPECT_EQ(error_of_reply(client), 0);
    return client;
  }
  static void post_raise_counter(Client& client) {
    client.post(wire::Opcode::raise_counter, Body().text("/a").number(7).bytes);
  }
  std::int32_t error_of_reply(Client& client) {
    cluster.run_ms(200);
    return client.take_all().at(0).error;
  }

  Cluster cluster{3, {.feature_level = first, .pinned_level = pin}};
  const unsigned old_leader = cluster.settle();
};

TEST(NewServer, applies_its_first_write_at_the_highest_level) {
  Server server({.feature_level = formats::first_feature_level});
  const Client client = Client::with_session(server);
  EXPECT_EQ(server.replica.node().state().feature_level(), formats::release_feature_level);
  EXPECT_EQ(server.replica.applied(), Index{3}) << "a no-op, one raise, and the session";
}

TEST(PinnedServer, refuses_only_the_sequential_creates_that_could_wrap) {  // S-254
  Server server({.feature_level = formats::base_feature_level, .pinned_level = formats::base_feature_level});
  Client client = Client::with_session(server);
  const auto create = [&client](std::string_view path, std::int32_t flags) {
    Body body;
    body.text(path).text("").number(1).number(31).text("world").text("anyone").number(flags);
    return client.call(wire::Opcode::create, body.bytes).error;
  };
  constexpr std::int32_t sequential = 2;
  constexpr auto last = static_cast<std::int32_t>(tree::HighCounter::narrow_refused_from - 1);
  ASSERT_EQ(create("/a", 0), 0);
  ASSERT_EQ(client.call(wire::Opcode::raise_counter, Body().text("/a").number(last).bytes).error, 0);
  EXPECT_EQ(create("/a/n", sequential), 0);
  EXPECT_EQ(create("/a/n", sequential), -6);
  EXPECT_EQ(create("/a/plain", 0), 0);
  EXPECT_EQ(create("/a/plain/n", sequential), 0);
  EXPECT_EQ(create("/a", sequential), 0);
}

TEST_F(OldCluster, rises_for_good_although_a_member_stays_down_and_has_never_reported) {
  EXPECT_EQ(level_at(old_leader), first);
  const unsigned leader = upgrade_without_third({});
  cluster.run_ms(200);
  EXPECT_EQ(level_at(1), base);
  const Index raised = cluster.replica(leader).applied();
  cluster.run_ms(5000);
  EXPECT_EQ(cluster.replica(leader).applied(), raised) << "nothing is proposed again";
  cluster.restart(3);
  cluster.settle();
  cluster.run_ms(200);
  EXPECT_EQ(level_at(3), base) << "a pin does not lower the level";
  cluster.expect_equal_states();
}

TEST_F(OldCluster, is_not_held_back_by_the_old_release_of_an_absent_member) {
  upgrade_without_third(heard(3, formats::counters_level, 0));
  cluster.run_ms(200);
  EXPECT_EQ(level_at(1), base);
}

TEST_F(OldCluster, is_not_held_back_by_the_pin_of_an_earlier_incarnation) {
  std::vector<node::ReportedLevel> reports = heard(3, pin, pin);
  ++reports[0].incarnation.low;
  upgrade_without_third(reports);
  cluster.run_ms(200);
  EXPECT_EQ(level_at(1), base);
}

TEST_F(OldCluster, refuses_what_needs_more_and_names_the_pinned_member) {
  const unsigned leader = upgrade_without_third(heard(3, pin, pin));
  Client client = client_of(leader);
  const Index before = cluster.replica(leader).applied();
  post_raise_counter(client);
  EXPECT_EQ(error_of_reply(client), -6);
  EXPECT_FALSE(cluster.replica(leader).propose_erasure(1));
  EXPECT_EQ(cluster.replica(leader).level_obstacle_for(wire::CommandKind::erase_history),
            "server 3 last reported maxFeatureLevel=12");
  EXPECT_TRUE(client.call(wire::Opcode::get_children, watch_body(wire::extensions_path))
                  .body.contains("levelLimit=1 server 3 last reported maxFeatureLevel=12"));
  EXPECT_EQ(cluster.replica(leader).applied(), before);
  EXPECT_EQ(level_at(leader), first);
}

TEST_F(OldCluster, orders_a_request_after_the_raise_once_nobody_is_in_the_way) {
  const unsigned follower = 3 - upgrade_without_third(heard(3, pin, pin));
  Client client = client_of(follower);
  levels(1).set_member_level(NodeId{3}, base);
  levels(2).set_member_level(NodeId{3}, base);
  ASSERT_EQ(level_at(follower), first);
  post_raise_counter(client);
  EXPECT_EQ(error_of_reply(client), 0);
  EXPECT_EQ(cluster.replica(follower).level_obstacle_for(wire::CommandKind::erase_history), "");
}

TEST_F(OldCluster, keeps_the_raise_ahead_of_a_request_through_a_change_of_leader) {
  const unsigned leader = upgrade_without_third(heard(3, pin, pin));
  upgrade(3, heard(1, pin, pin));
  cluster.settle();
  Client client = client_of(leader);
  cluster.cut(leader);
  levels(leader).set_member_level(NodeId{3}, base);
  post_raise_counter(client);
  cluster.run_until([&] { return cluster.leader() != leader && cluster.leader() != 0; });
  cluster.run_ms(100);
  // The new leader accepts the raise only from the moment at which the old leader's writes arrive.
  cluster.copies = [&](const Packet& packet) {
    if (const auto* writes = std::get_if<formats::StreamWrites>(&packet.message)) {
      formats::CommandHeader header;
      EXPECT_TRUE(formats::decode_command(writes->commands.front().view(), header));
      EXPECT_NE(header.kind, formats::abandoned_kind);
      levels(static_cast<unsigned>(raw(packet.to)))
          .set_connected({{NodeId{1}, base}, {NodeId{2}, base}, {NodeId{3}, base}});
    }
    return 1U;
  };
  cluster.heal();
  cluster.run_ms(1000);
  EXPECT_EQ(error_of_reply(client), 0);
}

TEST_F(OldCluster, has_its_leader_abandon_a_raise_by_a_follower_that_has_missed_a_pin) {
  const unsigned leader = upgrade_without_third(heard(3, pin, pin));
  levels(3 - leader).set_member_level(NodeId{3}, base);
  const Index before = cluster.replica(leader).applied();
  cluster.run_ms(10'000);
  EXPECT_EQ(level_at(leader), first);
  const std::uint64_t attempts = raw(cluster.replica(leader).applied()) - raw(before);
  EXPECT_GE(attempts, 2U);
  EXPECT_LE(attempts, 8U);
}

TEST_F(OldCluster, has_its_leader_lower_a_raise_that_goes_too_far_to_the_base) {
  const unsigned leader = upgrade_without_third(heard(3, pin, pin));
  node::FeatureLevels& rule = levels(leader);
  rule.set_connected({{NodeId{3 - leader}, base + 1}, {NodeId{3}, base + 1}});
  ASSERT_TRUE(rule.admit(base + 1));
  rule.set_connected({{NodeId{3 - leader}, base + 1}, {NodeId{3}, base + 1}}, /*is_whole=*/false);
  const Index before = cluster.replica(leader).applied();
  cluster.run_until([&] { return cluster.replica(leader).applied() > before; });
  EXPECT_EQ(level_at(leader), base);
}

TEST_F(OldCluster, trusts_no_memory_for_a_level_above_the_base) {
  const unsigned leader = upgrade_without_third(heard(3, base + 1, 0));
  cluster.run_ms(200);
  const NodeId follower{3 - leader};
  node::FeatureLevels& rule = levels(leader);
  rule.set_supported(base + 1);
  rule.set_connected({{follower, base + 1}});
  EXPECT_FALSE(rule.admit(base + 1)) << "server 3 may have been pinned while this server was down";
  EXPECT_EQ(rule.obstacle(), "server 3 is not connected");
  rule.set_member_level(NodeId{3}, base, base);
  EXPECT_FALSE(rule.admit(base + 1));
  EXPECT_EQ(rule.obstacle(), "server 3 has maxFeatureLevel=13");
  rule.set_member_level(NodeId{3}, base);
  EXPECT_FALSE(rule.admit(base + 1));
  EXPECT_EQ(rule.obstacle(), "server 3 supports only level 13");
  rule.set_member_level(NodeId{3}, base + 1);
  EXPECT_EQ(rule.reachable(), base + 1);

  raft::Core& core = cluster.replica(leader).node().mutable_core();
  std::vector<raft::Member> members = core.configuration().members;
  std::erase_if(members, [](const raft::Member& member) { return member.id == NodeId{3}; });
  ASSERT_TRUE(core.change_members(members));
  EXPECT_EQ(rule.reachable(), base) << "the links were those of an earlier configuration";
}

}  // namespace
}  // namespace quorate::replica::testing
