#include "replicated_log/node/membership_manager.hpp"

#include <algorithm>
#include <cstdint>
#include <gtest/gtest.h>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/formats/entry/configuration.hpp"
#include "zookeeper/replica/testing/cluster.hpp"
#include "zookeeper/replica/writes/migration_proposer.hpp"

namespace quorate::replica {
namespace {

// Tests when the only voter of a cluster waits for the other listed voters.
class AwaitedVoters : public ::testing::Test {
 protected:
  AwaitedVoters() {
    for (std::uint16_t id = 1; id <= 3; ++id) {
      listed.push_back(formats::ServerLine{.id = id, .observer = false, .addresses = {{"host", id, 9}}});
    }
    current.members.push_back({.id = NodeId{1}, .incarnation_high = 1});
  }

  [[nodiscard]] std::size_t count(bool reconfig_enabled = false) const {
    return node::MembershipManager::awaited_voters(current, listed, NodeId{1}, reconfig_enabled).size();
  }

  std::vector<formats::ServerLine> listed;
  raft::Configuration current;
};

TEST_F(AwaitedVoters, are_the_other_listed_voters) {
  EXPECT_EQ(node::MembershipManager::awaited_voters(current, listed, NodeId{1}, false),
            (std::vector{NodeId{2}, NodeId{3}}));
  listed[1].observer = true;
  EXPECT_EQ(count(), 1U);
  listed[2].observer = true;
  EXPECT_EQ(count(), 0U);
}

TEST_F(AwaitedVoters, include_a_learner_until_it_votes) {
  current.members.push_back({.id = NodeId{2}, .role = raft::MemberRole::learner, .address = "host:2:9:participant"});
  EXPECT_EQ(count(), 2U);
  EXPECT_TRUE(node::MembershipManager::awaited_voters(current, listed, NodeId{2}, false).empty());
  current.members.back().role = raft::MemberRole::voter;
  EXPECT_EQ(count(), 0U);
}

TEST_F(AwaitedVoters, are_none_after_a_reconfig_that_left_one_voter) {
  current.removed.push_back({.id = NodeId{3}});
  EXPECT_EQ(count(true), 0U);
  EXPECT_EQ(count(false), 2U);
  current.removed.clear();
  current.members.push_back({.id = NodeId{2}, .role = raft::MemberRole::learner, .address = "host:2:9:observer"});
  EXPECT_EQ(count(true), 0U);
}

class StatedLinks final : public node::PeerLinks {
 public:
  [[nodiscard]] State state_of(NodeId peer) const override { return up.contains(peer) ? up.at(peer) : State{}; }
  [[nodiscard]] paxos::Seats strangers() const override { return {}; }

  std::map<NodeId, State> up;
};

// Server 1 has lost its snapshot, so its log knows only the bootstrap. Its salvaged entries name later members.
TEST(DamagedServer, connects_to_the_members_that_only_its_salvaged_entries_name) {
  const auto member = [](std::uint32_t id) -> raft::Member {
    return {.id = NodeId{id}, .incarnation_high = 10 + id, .address = "s" + std::to_string(id) + ":2888:3888"};
  };
  const auto change = [](std::uint64_t index, const raft::Configuration& configuration) -> raft::Entry {
    std::string bytes;
    formats::encode_configuration(bytes, configuration);
    return {.term = Term{2},
            .index = Index{index},
            .kind = raft::EntryKind::configuration,
            .command = Blob::adopt(std::move(bytes))};
  };
  const raft::Configuration first{.members = {member(1), member(2)}};
  Restored restored{.log = {.hard_state = {.term = Term{2}}, .snapshot = {}, .configuration = first, .entries = {}},
                    .tree = tree::Tree(0)};
  restored.log.loss = raft::Loss{.ceiling = raft::unbounded, .configuration = raft::unbounded};
  restored.log.loss->salvage.push_back({.previous_term = {},
                                        .entries = {change(20, {.members = {member(1), member(5)}}),
                                                    change(21, {.members = {member(1), member(3), member(4)}})}});
  ReplicaConfig config;
  config.raft.self = config.stream.server = config.term_start.leader = NodeId{1};
  config.stream.incarnation = member(1).incarnation_high;
  config.stream.start = 1;
  Replica replica(config, std::move(restored), Prng(1));
  const std::vector<formats::ServerLine> listed{{.id = 1, .addresses = {{"s1", 2888, 3888}}},
                                                {.id = 4, .addresses = {{"moved", 2888, 3888}}}};
  const StatedLinks links;
  node::MembershipManager manager({.self = {.id = NodeId{1}, .incarnation = {.high = 11}}, .listed = listed}, first,
                                  replica.node(), links);
  const std::vector<node::Peer> expected{{.id = NodeId{2}, .incarnation = {.high = 12}, .host = "s2", .port = 2888},
                                         {.id = NodeId{3}, .incarnation = {.high = 13}, .host = "s3", .port = 2888},
                                         {.id = NodeId{4}, .incarnation = {.high = 14}, .host = "moved", .port = 2888}};
  EXPECT_EQ(manager.tick(MonoTime{1}).peers, expected);
}

// The MembershipManager of the leader of three servers, whose addresses in the log are the hosts s1 to s3.
class LeadersManager : public ::testing::Test {
 protected:
  using Kind = node::MembershipManager::Change::Kind;

  explicit LeadersManager(bool allows_reconfig = false)
      : cluster_(3, options(allows_reconfig)), leader_(cluster_.settle()), other_(cluster_.follower()) {
    cluster_.run_ms(200);
    for (std::uint32_t id = 1; id <= 3; ++id) {
      list(id, "s" + std::to_string(id));
      if (id != leader_) {
        links_.up[NodeId{id}] = {.is_connected = true,
                                 .is_reached = true,
                                 .feature_level = formats::base_feature_level,
                                 .listed = &reported_};
      }
    }
    settings_.self = {.id = NodeId{leader_}, .incarnation = {.high = testing::Server::incarnation}};
  }

  static testing::ServerOptions options(bool allows_reconfig = false) {
    testing::ServerOptions made;
    made.switches.reconfig_enabled = allows_reconfig;
    for (std::uint32_t id = 1; id <= 3; ++id) {
      made.members.push_back({.id = NodeId{id},
                              .incarnation_high = testing::Server::incarnation,
                              .address = "s" + std::to_string(id) + ":2888:3888:participant"});
    }
    return made;
  }
  void list(std::uint32_t id, const std::string& host) {
    listed_.push_back({.id = id, .addresses = {{host, 2888, 3888}}});
  }
  void unlist(unsigned id) {
    std::erase_if(listed_, [id](const formats::ServerLine& line) { return line.id == id; });
  }
  node::MembershipManager& start() {
    settings_.listed = listed_;
    return manager_.emplace(settings_, raft::Configuration{.members = options().members}, leader().node(), links_);
  }
  Replica& leader() { return cluster_.replica(leader_); }
  // Runs rounds for 12 s, or until a change is accepted.
  std::optional<Kind> next_change(const std::optional<paxos::Seat>& joiner = {}) {
    for (int round = 0; round < 240; ++round) {
      now_ = after_ms(now_, node::MembershipManager::round_ms);
      if (joiner) {
        manager_->on_join_request(*joiner, now_);
      }
      for (const node::MembershipManager::Change& change : manager_->manage(now_).changes) {
        if (change.is_accepted) {
          cluster_.run_ms(200);
          return change.kind;
        }
      }
    }
    return std::nullopt;
  }
  const raft::Member* member(unsigned id) { return raft::find_member(leader().core().configuration(), NodeId{id}); }

  testing::Cluster cluster_;
  unsigned leader_;
  unsigned other_;
  std::vector<formats::ServerLine> listed_;
  formats::ListedServers reported_{.ids = {NodeId{1}, NodeId{2}, NodeId{3}}};
  StatedLinks links_;
  node::MembershipSettings settings_;
  std::optional<node::MembershipManager> manager_;
  MonoTime now_{};
};

TEST_F(LeadersManager, admits_a_listed_server_and_no_other) {
  list(4, "s4");
  start();
  EXPECT_EQ(next_change(paxos::Seat{.id = NodeId{5}, .incarnation = {.high = 5}}), std::nullopt);
  EXPECT_EQ(next_change(paxos::Seat{.id = NodeId{4}, .incarnation = {.high = 4}}), Kind::admission);
  ASSERT_NE(member(4), nullptr);
  EXPECT_EQ(member(4)->role, raft::MemberRole::learner);
}

TEST_F(LeadersManager, warns_once_of_a_duplicate_id_and_keeps_the_member) {  // F-702
  start();
  EXPECT_EQ(next_change(paxos::Seat{.id = NodeId{other_}, .incarnation = {.high = 77}}), std::nullopt);
  const std::vector<node::MembershipManager::LogLine> lines = manager_->take_log_lines();
  ASSERT_EQ(lines.size(), 1U);
  EXPECT_TRUE(lines[0].is_warning && lines[0].text.starts_with("two servers use the id"));
}

TEST_F(LeadersManager, retires_an_unreachable_member_once_no_file_lists_it) {
  unlist(other_);
  links_.up.erase(NodeId{other_});
  start();
  EXPECT_EQ(next_change(), std::nullopt);
  std::erase(reported_.ids, NodeId{other_});
  EXPECT_EQ(next_change(), Kind::retirement);
  EXPECT_EQ(member(other_), nullptr);
}

TEST_F(LeadersManager, refuses_a_removed_member_only_once_the_removal_is_committed) {
  const unsigned third = 6 - leader_ - other_;
  node::Node& follower = cluster_.replica(third).node();
  settings_.self.id = NodeId{third};
  settings_.listed = listed_;
  manager_.emplace(settings_, raft::Configuration{.members = options().members}, follower, links_);
  std::vector<raft::Member> kept = leader().core().configuration().members;
  std::erase_if(kept, [this](const raft::Member& each) { return each.id == NodeId{other_}; });
  ASSERT_TRUE(leader().node().mutable_core().change_members(kept));
  cluster_.run_until([&] { return !follower.core().configuration().removed.empty(); });
  ASSERT_GT(follower.core().configuration_id().index, follower.core().commit_index());
  EXPECT_TRUE(manager_->tick(now_).removed.empty());
  cluster_.run_ms(200);
  EXPECT_EQ(manager_->tick(now_).removed.size(), 1U);
}

class ManagerWithReconfig : public LeadersManager {
 protected:
  ManagerWithReconfig() : LeadersManager(true) {}

  // Starts the manager with the members at `hosts`, both in the configuration file and in the addresses that they
  // announce.
  void run_at(const std::vector<std::string>& hosts) {
    for (unsigned id = 1; id <= 3; ++id) {
      listed_[id - 1].addresses[0].host = hosts[id - 1];
      links_.up[NodeId{id}].announced_address = formats::address_digest(hosts[id - 1], 2888);
    }
    settings_.reconfig_enabled = true;
    (void)start().follow_log();
  }
};

TEST_F(ManagerWithReconfig, follows_the_file_once_every_member_has_moved) {
  run_at({"t1", "t2", "s3"});
  EXPECT_EQ(next_change(), std::nullopt) << "one has stayed";
  run_at({"t1", "t2", "t3"});
  links_.up[NodeId{other_}].is_connected = false;
  EXPECT_EQ(next_change(), std::nullopt) << "one may still be the original's";
  links_.up[NodeId{other_}] = {.is_connected = true, .announced_address = formats::address_digest("elsewhere", 2888)};
  EXPECT_EQ(next_change(), std::nullopt) << "one is not where it is listed";
  run_at({"t1", "t2", "t3"});
  EXPECT_EQ(next_change(), Kind::address_update);
  EXPECT_EQ(member(3)->address, "t3:2888:3888:participant");
  run_at({"t2", "t1", "t3"});
  EXPECT_EQ(next_change(), Kind::address_update) << "two have swapped";
  EXPECT_EQ(member(1)->address, "t2:2888:3888:participant");
}

TEST_F(ManagerWithReconfig, keeps_the_addresses_of_a_reconfig_whose_members_have_not_restarted) {
  run_at({"s1", "s2", "s3"});
  std::vector<raft::Member> members = leader().core().configuration().members;
  for (raft::Member& each : members) {
    each.address = "new-" + each.address;
  }
  ASSERT_TRUE(leader().node().mutable_core().change_members(members));
  cluster_.run_ms(200);
  EXPECT_EQ(next_change(), std::nullopt);
}

TEST_F(ManagerWithReconfig, returns_to_a_logged_address_after_its_own_move_was_taken_back) {  // F-706
  settings_.reconfig_enabled = true;
  start();
  const auto move = [this](unsigned id, const std::string& host) {
    std::vector<raft::Member> members = leader().core().configuration().members;
    members[id - 1].address = host + ":2888:3888:participant";
    ASSERT_TRUE(leader().node().mutable_core().change_members(members));
    cluster_.run_ms(200);
  };
  const auto host_of_other = [this] {
    now_ = after_ms(now_, 60'000);
    const node::PeerList list = manager_->tick(now_);
    return std::ranges::find(list.peers, NodeId{other_}, &node::Peer::id)->host;
  };
  (void)host_of_other();
  move(other_, "moved");
  links_.up[NodeId{other_}].is_reached = false;
  ASSERT_EQ(host_of_other(), "moved");
  links_.up[NodeId{other_}].is_reached = true;  // This link stays open from now on.
  move(leader_, "elsewhere");
  EXPECT_NE(host_of_other(), "moved");
  move(leader_, "s" + std::to_string(leader_));
  EXPECT_EQ(host_of_other(), "moved");
}

TEST_F(LeadersManager, dials_no_logged_address_when_relocated_and_updates_the_log) {  // F-706
  listed_[leader_ - 1].addresses[0].host = "elsewhere";
  unlist(other_);
  const auto host_of_other = [this] {
    const node::PeerList list = manager_->tick(now_);
    return std::ranges::find(list.peers, NodeId{other_}, &node::Peer::id)->host;
  };
  start();
  EXPECT_EQ(host_of_other(), "");
  EXPECT_EQ(next_change(), Kind::address_update);
  EXPECT_TRUE(member(leader_)->address.starts_with("elsewhere:"));
  EXPECT_EQ(host_of_other(), "") << "the log still has the original's address for it";
}

constexpr std::uint32_t next_level = formats::base_feature_level + 1;

TEST_F(LeadersManager, allows_a_new_level_only_while_every_member_is_connected_and_supports_it) {
  settings_.supported_level = next_level;
  start();
  links_.up[NodeId{6 - leader_ - other_}].feature_level = next_level;
  const auto reachable_with = [this](std::uint32_t level_of_other) {
    links_.up[NodeId{other_}].feature_level = level_of_other;
    (void)manager_->manage(now_);
    return leader().node().levels().reachable();
  };
  EXPECT_EQ(reachable_with(formats::base_feature_level), formats::base_feature_level);
  EXPECT_EQ(reachable_with(next_level), next_level);
  EXPECT_EQ(reachable_with(0), formats::base_feature_level);
}

TEST_F(LeadersManager, does_not_raise_the_level_while_it_replaces_an_older_member) {
  settings_.supported_level = next_level;
  settings_.reconfig_enabled = true;
  links_.up[NodeId{6 - leader_ - other_}].feature_level = next_level;
  links_.up.erase(NodeId{other_});
  start();
  const paxos::Seat successor{.id = NodeId{other_}, .incarnation = {.high = 77}};
  ASSERT_EQ(next_change(successor), Kind::admission);
  ASSERT_EQ(member(other_), nullptr);
  cluster_.cut(leader_);  // An uncommitted change postpones the admission.
  ASSERT_TRUE(leader().node().mutable_core().change_members_at_once(leader().core().configuration().members));
  (void)manager_->manage(now_);
  ASSERT_EQ(member(other_), nullptr);
  EXPECT_EQ(leader().node().levels().reachable(), formats::base_feature_level);
}

// The configuration file has the leader's IP address, the log has its host name, and the DNS lookup of that name is
// slow (R-808, F-706).
TEST_F(LeadersManager, counts_as_relocated_until_a_lookup_shows_that_only_the_spelling_differs) {
  std::optional<std::vector<std::string>> answer;
  settings_.lookup = [&](const std::string& host) {
    return host.starts_with("10.") ? std::optional(std::vector{host}) : answer;
  };
  listed_[leader_ - 1].addresses[0].host = "10.0.0.1";
  unlist(other_);
  const auto host_of_other = [this] {
    const node::PeerList list = manager_->tick(now_);
    return std::ranges::find(list.peers, NodeId{other_}, &node::Peer::id)->host;
  };
  start();
  EXPECT_EQ(host_of_other(), "");
  answer = {"10.0.0.1"};
  EXPECT_EQ(host_of_other(), "s" + std::to_string(other_));
  EXPECT_TRUE(manager_->take_log_lines().empty());

  answer.reset();
  start();
  EXPECT_EQ(host_of_other(), "");
  EXPECT_EQ(next_change(), Kind::address_update);
  answer = {"10.0.0.2"};
  EXPECT_EQ(host_of_other(), "") << "the log has followed the file meanwhile, but this is a copy";
}

TEST_F(LeadersManager, resets_on_a_peers_word_only_without_reconfig_or_as_a_copy) {  // R-413, F-706
  EXPECT_TRUE(start().must_reset({.is_recalled = true}));
  settings_.reconfig_enabled = true;
  EXPECT_FALSE(start().must_reset({.is_recalled = true, .is_removed = true}));
  settings_.is_copy = true;
  EXPECT_TRUE(start().must_reset({.is_removed = true}));
  EXPECT_TRUE(manager_->must_reset({.is_copy = true}));
  (void)manager_->follow_log();
  (void)manager_->tick(now_);
  EXPECT_FALSE(manager_->must_reset({.is_removed = true, .is_copy = true})) << "it has had a leader";
}

}  // namespace
}  // namespace quorate::replica
