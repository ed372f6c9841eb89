// Several cores under chance: the judges of testing/cluster.hpp watch every step.

#include "replicated_log/raft/testing/cluster.hpp"

#include <algorithm>
#include <gtest/gtest.h>
#include <string>

namespace quorate::raft {
namespace {

using testing::Cluster;
using testing::Server;
using testing::voters;

TEST(Cluster, three_servers_elect_one_leader_and_commit) {
  Cluster cluster({1, 2, 3}, Config{}, 1);
  const unsigned leader = cluster.elect();
  ASSERT_TRUE(cluster.propose(leader, "x").has_value());
  cluster.settle();
  for (auto& [id, server] : cluster.servers()) {
    EXPECT_EQ(server.state.index, cluster.core(leader).log().last().index) << raw(id);
  }
}

TEST(Cluster, a_thousand_reads_of_a_turn_cost_one_round) {  // READ-05, R-704
  Cluster cluster({1, 2, 3}, Config{}, 3);
  const unsigned leader = cluster.elect();
  cluster.settle();
  Core& core = cluster.core(leader);
  for (std::uint64_t read = 1; read <= 1000; ++read) {
    core.read_index(read, cluster.clock_of(leader));
  }
  Output output;
  core.take_output(output);
  EXPECT_TRUE(output.reads.empty());
  EXPECT_EQ(output.send.size(), 2U) << "a heartbeat for each of the others";
  for (const Envelope& envelope : output.send) {
    const auto& heartbeat = std::get<Heartbeat>(envelope.message);
    ASSERT_TRUE(core.step(envelope.to, HeartbeatReply{.term = core.term(), .round = heartbeat.round}));
  }
  core.take_output(output);
  EXPECT_EQ(output.reads.size(), 1000U);
}

TEST(Cluster, goes_on_where_narrower_numbers_would_end) {  // R-008, F-405, K-109, K-118
  for (const unsigned bits : {31U, 32U, 53U, 62U}) {
    const std::uint64_t edge = std::uint64_t{1} << bits;
    Cluster cluster({1, 2, 3}, Config{}, bits);
    for (const unsigned id : {1U, 2U, 3U}) {
      cluster.crash(id);
      cluster.server(id).disk.snapshot.point = LogId{.term = Term{edge - 2}, .index = Index{edge - 5}};
      cluster.server(id).disk.hard_state = HardState{.term = Term{edge - 2}, .vote = {}};
      cluster.restart(id);
    }
    for (int round = 0; round < 4; ++round) {
      const unsigned leader = cluster.elect();
      for (int i = 0; i < 5; ++i) {
        ASSERT_TRUE(cluster.propose(leader, "x" + std::to_string(i)));
        cluster.settle();
      }
      cluster.compact(leader);
      cluster.crash(leader);
      cluster.elect();
      cluster.restart(leader);
      cluster.run(3'000'000);
    }
    EXPECT_GT(cluster.committed(), Index{edge + 10}) << bits;
    EXPECT_GT(cluster.core(cluster.leader()).term(), Term{edge}) << bits;
  }
}

// It has every part and answers: what it does with a large one takes longer than a server without progress is given.
TEST(Cluster, who_joins_has_time_to_install_its_snapshot) {
  Config config;
  config.limits.tail_entries_max = 0;
  Cluster cluster(std::vector<unsigned>{1}, config, 1);
  ASSERT_EQ(cluster.elect(), 1U);
  ASSERT_TRUE(cluster.propose(1, "a"));
  cluster.settle();
  cluster.compact(1);
  std::vector<std::string> told;
  cluster.trace_to(&told);
  std::vector<Member> members = voters({1, 4});
  ASSERT_TRUE(cluster.core(1).change_members(members));
  cluster.collect(cluster.server(1));
  cluster.run(500'000);
  const LogId nothing{};
  ASSERT_TRUE(cluster.forge(4, 1, HeartbeatReply{.term = cluster.core(1).term(), .round = 0}));
  ASSERT_TRUE(cluster.forge(
      4, 1,
      AppendReply{.term = cluster.core(1).term(), .is_accepted = false, .match = {}, .sequence = 1, .hint = nothing}));
  ASSERT_TRUE(cluster.core(1).peers().front().snapshot);
  for (std::int64_t waited_us = 0; waited_us < 2 * config.timing.catch_up_us; waited_us += 500'000) {
    cluster.run(500'000);
    const Core& core = cluster.core(1);
    const auto& peer = core.peers().front();
    ASSERT_TRUE(cluster.forge(4, 1, HeartbeatReply{.term = core.term(), .round = 0}));
    if (peer.snapshot && peer.snapshot->id && peer.snapshot->offset < peer.snapshot->total) {
      ASSERT_TRUE(cluster.forge(
          4, 1,
          SnapshotReply{
              .term = core.term(), .id = *peer.snapshot->id, .offset = peer.snapshot->total, .is_refused = false}));
    }
  }
  ASSERT_TRUE(cluster.core(1).peers().front().snapshot);
  EXPECT_EQ(std::ranges::count_if(told, [](const std::string& line) { return line.contains("gives the change up"); }),
            0);
}

TEST(Cluster, without_faults_the_leader_stays) {  // I-403
  Cluster cluster({1, 2, 3, 4, 5}, Config{}, 2);
  const unsigned leader = cluster.elect();
  const Term term = cluster.core(leader).term();
  cluster.run(60'000'000);
  EXPECT_EQ(cluster.leader(), leader);
  EXPECT_EQ(cluster.core(leader).term(), term);
}

// One random world: faults for a while, then calm in which everything has to converge (F-003).
class RandomWorld {
 public:
  // Braces: what is drawn is drawn from left to right, by each compiler.
  explicit RandomWorld(std::uint64_t seed) : prng_(seed), cluster_{founders(), config(), prng_.next_u64()} {}

  void rage(std::size_t steps) {
    for (std::size_t step = 0; step < steps && !::testing::Test::HasFatalFailure(); ++step) {
      act();
    }
  }

  void calm() {
    cluster_.heal();
    for (auto& [id, server] : cluster_.servers()) {
      if (!server.is_up) {
        cluster_.restart(static_cast<unsigned>(raw(id)), prng_.below(4));
      }
    }
    // A transfer or a change that was under way may refuse it at first.
    bool is_proposed = false;
    for (int attempt = 0; attempt < 20 && !is_proposed; ++attempt) {
      const unsigned leader = cluster_.elect();
      ASSERT_NE(leader, 0U);
      is_proposed = cluster_.propose(leader, "last").has_value();
      cluster_.run(200'000);
    }
    ASSERT_TRUE(is_proposed);
    cluster_.run(20'000'000);
    const unsigned last_leader = cluster_.leader();
    ASSERT_NE(last_leader, 0U);
    const Core& core = cluster_.core(last_leader);
    EXPECT_EQ(core.uncommitted_bytes(), 0U);  // I-405
    EXPECT_EQ(core.commit_index(), core.log().last().index);
    for (const Member& member : core.configuration().members) {
      EXPECT_EQ(cluster_.server(static_cast<unsigned>(raw(member.id))).state, cluster_.server(last_leader).state)
          << raw(member.id);
    }
    EXPECT_FALSE(is_joint(core.configuration()));
  }

  Cluster& cluster() { return cluster_; }
  [[nodiscard]] std::size_t replaced() const { return replaced_; }

 private:
  std::vector<unsigned> founders() {
    std::vector<unsigned> ids;
    const std::uint64_t count = 1 + prng_.below(5);
    for (unsigned id = 1; id <= count; ++id) {
      ids.push_back(id);
    }
    return ids;
  }

  Config config() {
    Config config;
    config.limits.tail_entries_max = prng_.below(20);
    config.limits.message_bytes_max = prng_.chance(1, 2) ? 1 : 300;
    config.limits.inflight_messages_max = 1 + prng_.below(4);
    config.timing.catch_up_us = 10'000'000;
    config.has_leases = prng_.chance(1, 4);
    config.limits.ahead_bytes_max = 100 * config.limits.tail_entries_max;
    return config;
  }

  unsigned any() {
    auto server = cluster_.servers().begin();
    std::advance(server, static_cast<std::ptrdiff_t>(prng_.below(cluster_.servers().size())));
    return static_cast<unsigned>(raw(server->first));
  }

  void act() {
    const std::uint64_t dice = prng_.below(1000);
    const unsigned id = any();
    Server& server = cluster_.server(id);
    if (dice < 550) {
      move_message();
    } else if (dice < 700) {
      if (server.is_up && !server.writes.empty()) {
        cluster_.finish_write(server);
      }
    } else if (dice < 800) {
      cluster_.advance(static_cast<std::int64_t>(prng_.below(prng_.chance(1, 20) ? 1'500'000 : 40'000)));
    } else if (dice < 900) {
      if (server.is_up) {
        std::ignore = cluster_.propose(id, std::to_string(prng_.next_u64()));
      }
    } else if (dice < 940) {
      if (server.is_up) {
        cluster_.read(id);
      }
    } else if (dice < 965) {
      if (server.is_up) {
        cluster_.compact(id);
      }
    } else if (dice < 975) {
      crash_or_restart(id);
    } else {
      rare(id);
    }
  }

  void move_message() {
    auto& network = cluster_.network();
    if (network.empty()) {
      return;
    }
    const std::size_t packet = prng_.chance(1, 2) ? 0 : prng_.below(network.size());
    if (prng_.chance(1, 20)) {
      cluster_.drop(packet);
    } else {
      cluster_.deliver(packet, prng_.chance(1, 20));
    }
  }

  void crash_or_restart(unsigned id) {
    if (cluster_.server(id).is_up) {
      cluster_.crash(id);
    } else {
      cluster_.restart(id, prng_.below(4));
    }
  }

  void rare(unsigned id) {
    const unsigned other = any();
    if (!cluster_.server(id).is_up) {
      return;
    }
    switch (prng_.below(8)) {
      case 0:
        if (id != other) {
          cluster_.cut(id, other);
        }
        break;
      case 1:
      case 2:
        cluster_.heal();
        break;
      case 3:
        if (id != other) {
          std::ignore = cluster_.core(id).transfer_leadership(NodeId{other});
        }
        break;
      case 4:
      case 5:
        change(id);
        break;
      case 6:
        if (id != other && !cluster_.server(other).is_up) {
          cluster_.core(id).process_is_gone(NodeId{other});
        }
        break;
      default:
        if (id != other) {
          cluster_.core(id).unreachable(NodeId{other});
        }
        break;
    }
    cluster_.collect(cluster_.server(id));
  }

  // Any set of servers that were never removed; now and then one nobody knew.
  void change(unsigned id) {
    if (cluster_.servers().size() < 7 && prng_.chance(1, 4)) {
      cluster_.add_server(static_cast<unsigned>(cluster_.servers().size()) + 1);
    }
    std::vector<unsigned> ids;
    for (const auto& [other, server] : cluster_.servers()) {
      if (prng_.chance(2, 3)) {
        ids.push_back(static_cast<unsigned>(raw(other)));
      }
    }
    std::vector<Member> target = voters(ids);
    replace_some(id, target);
    for (Member& member : target) {
      if (prng_.chance(1, 5)) {
        member.role = MemberRole::learner;
      }
    }
    std::ignore = cluster_.core(id).change_members(std::move(target), prng_.chance(1, 2));
  }

  // Whoever was removed for good may come back with an empty disk, as another incarnation.
  void replace_some(unsigned id, std::vector<Member>& target) {
    const Core& core = cluster_.core(id);
    const bool is_certain = core.role() == Role::leader && core.configuration_id().index <= core.commit_index();
    for (Member& member : target) {
      const Server& server = cluster_.server(static_cast<unsigned>(raw(member.id)));
      const RemovedMember tombstone{.id = member.id, .incarnation_high = 0, .incarnation_low = server.incarnation};
      const auto& removed = core.configuration().removed;
      if (is_certain && std::ranges::find(removed, tombstone) != removed.end() && prng_.chance(1, 2)) {
        cluster_.replace_server(static_cast<unsigned>(raw(member.id)));
        ++replaced_;
      }
      member.incarnation_low = server.incarnation;
    }
  }

  Prng prng_;
  Cluster cluster_;
  std::size_t replaced_ = 0;
};

TEST(Cluster, random_worlds_stay_safe_and_come_to_rest) {  // all inputs, in any order.
  std::size_t reads = 0;
  std::size_t snapshots = 0;
  std::size_t changes = 0;
  std::size_t leaders = 0;
  std::size_t replaced = 0;
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomWorld world(seed);
    world.rage(3000);
    if (!HasFatalFailure()) {
      world.calm();
    }
    ASSERT_FALSE(HasFailure());
    reads += world.cluster().reads_answered();
    snapshots += world.cluster().snapshots_installed();
    changes += world.cluster().changes_done();
    leaders += world.cluster().leaders_seen();
    replaced += world.replaced();
  }
  // I-505: what was never reached was not tested.
  EXPECT_GT(reads, 100U);
  EXPECT_GT(snapshots, 50U);
  EXPECT_GT(changes, 50U);
  EXPECT_GT(leaders, 500U);
  EXPECT_GT(replaced, 10U);
}

// Whom a leader hands over to. `preferred` is the follower with the highest id, which a tie never chooses.
class Succession : public ::testing::Test {
 protected:
  Succession() {
    cluster.settle();
    for (unsigned id = 1; id <= 5; ++id) {
      core().set_priority_of(NodeId{id}, id == preferred ? 60 : 50);
    }
  }
  Core& core() { return cluster.core(leader); }
  void write_without_preferred(unsigned entries) {
    cluster.thin_out(leader, preferred);
    for (unsigned entry = 0; entry < entries; ++entry) {
      ASSERT_TRUE(cluster.propose(leader, "x"));
      if (entry % 500 == 0) {
        cluster.settle();
      }
    }
    cluster.settle();
  }
  void remove_leader() {
    std::vector<unsigned> others = {1, 2, 3, 4, 5};
    std::erase(others, leader);
    ASSERT_TRUE(core().change_members(voters(others), true));
    cluster.collect(cluster.server(leader));
    cluster.settle();
  }

  Cluster cluster{{1, 2, 3, 4, 5}, Config{}, 1};
  unsigned leader = cluster.elect();
  unsigned preferred = leader == 5 ? 4 : 5;
};

TEST_F(Succession, prefers_a_higher_priority_unless_it_is_excluded_or_silent) {
  EXPECT_EQ(core().successor({}), NodeId{preferred});
  EXPECT_EQ(cluster.core(preferred).successor({}), NodeId{}) << "it does not lead";
  const NodeId other = core().successor(std::vector{NodeId{preferred}});
  EXPECT_NE(other, NodeId{preferred});
  EXPECT_NE(other, NodeId{});
  cluster.crash(preferred);
  cluster.run(2 * Config{}.timing.election_us);
  EXPECT_EQ(core().successor({}), other);
}

TEST_F(Succession, accepts_a_small_lag_and_not_a_large_one) {
  write_without_preferred(10);
  EXPECT_EQ(core().successor({}), NodeId{preferred});
  write_without_preferred(10'000);
  EXPECT_NE(core().successor({}), NodeId{preferred});
}

TEST_F(Succession, a_leader_with_a_stalled_disk_transfers_to_the_higher_priority) {
  cluster.server(leader).is_stalled = true;
  ASSERT_TRUE(cluster.propose(leader, "x"));
  cluster.run(2 * Config{}.timing.stall_us + 4 * Config{}.timing.election_us);
  EXPECT_EQ(cluster.leader(), preferred);
}

TEST_F(Succession, a_removed_leader_names_no_server_that_lacks_entries) {
  write_without_preferred(1);
  remove_leader();
  EXPECT_NE(cluster.leader(), 0U) << "no time has passed, so the named server has won";
  EXPECT_NE(cluster.leader(), preferred);
}

}  // namespace
}  // namespace quorate::raft
