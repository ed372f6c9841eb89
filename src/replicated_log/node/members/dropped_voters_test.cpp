// Tests which dropped voters a leader demotes, and when a server reports that the cluster depends on them.

#include "replicated_log/node/members/dropped_voters.hpp"

#include <algorithm>
#include <gtest/gtest.h>
#include <string>
#include <string_view>

namespace quorate::node {
namespace {

std::vector<NodeId> ids_in(std::string_view digits) {
  std::vector<NodeId> ids;
  for (const char digit : digits) {
    ids.push_back(NodeId{static_cast<std::uint32_t>(digit - '0')});
  }
  return ids;
}

std::string digits_of(const std::vector<NodeId>& ids) {
  std::string digits;
  for (const NodeId id : ids) {
    digits += std::to_string(raw(id));
  }
  return digits;
}

// A cluster of voters from id 1 on. Each text has the ids in one voter's file, and is empty if that voter is down.
struct VoterFiles {
  VoterFiles(std::initializer_list<std::string_view> texts) {
    for (const std::string_view text : texts) {
      const NodeId id{static_cast<std::uint32_t>(current.members.size() + 1)};
      current.members.push_back({.id = id, .incarnation_high = raw(id)});
      if (!text.empty()) {
        reports[id] = {.ids = ids_in(text)};
      }
    }
  }

  [[nodiscard]] ReachableFiles files() const {
    ReachableFiles reachable;
    for (const auto& [id, report] : reports) {
      reachable[id] = report.ids.empty() ? nullptr : &report;
    }
    return reachable;
  }
  [[nodiscard]] std::string demoted() const {
    const std::optional<Demotion> demotion = find_demotion(current, files());
    return demotion ? digits_of(demotion->demoted) : "";
  }
  [[nodiscard]] std::string needed() const { return digits_of(needed_dropped_voters(current, files())); }

  raft::Configuration current;
  std::map<NodeId, formats::ListedServers> reports;
};

constexpr std::string_view six = "123456";

void expect_demoted(const VoterFiles& cluster, std::string_view voters) {
  EXPECT_EQ(cluster.demoted(), voters);
  EXPECT_EQ(cluster.needed(), voters) << "the cluster needs them until the change is committed";
}

TEST(DroppedVoters, the_old_hosts_are_demoted_once_the_new_hosts_list_only_themselves) {
  expect_demoted({six, six, six, "456", "456", "456"}, "123");
  expect_demoted({"", "", six, "456", "456", "456"}, "123");
  expect_demoted({"12", "2"}, "1");
  expect_demoted({"1234", "1234", "34", "34"}, "12");
}

TEST(DroppedVoters, the_new_hosts_are_demoted_in_a_rollback) {
  expect_demoted({"123", "123", "123", six, six, six}, "456");
}

TEST(DroppedVoters, a_move_goes_on_beside_a_dead_new_host) {
  expect_demoted({six, six, six, "456", "456", ""}, "123");
}

TEST(DroppedVoters, the_shorter_list_may_keep_old_hosts_and_name_servers_that_do_not_vote_yet) {
  constexpr std::string_view seven = "1234567";
  expect_demoted({seven, seven, seven, seven, "567", "567", "567"}, "1234");
  expect_demoted({seven, seven, seven, seven, seven, "678", "678"}, "12345");
  expect_demoted({six, six, six, "45678", "45678", "45678"}, "123");
  expect_demoted({six, six, six, six, "56789", "56789"}, "");
}

TEST(DroppedVoters, a_forgotten_file_keeps_the_running_voters_but_not_the_stopped_ones) {
  expect_demoted({six, six, six, "456", "456", six}, "");
  EXPECT_EQ(VoterFiles({"", six, six, "456", "456", six}).demoted(), "1");
  expect_demoted({"123", six, six, "456", "456", "456"}, "123");
}

TEST(DroppedVoters, a_rolling_growth_demotes_and_reports_nobody) {
  expect_demoted({"1234", "123", "123", "1234"}, "");
  expect_demoted({"12345", "123", "123", "12345", "12345"}, "");
  expect_demoted({six, "123", "123", six, six, six}, "");
  expect_demoted({six, "", "123", six, six, six}, "");
  expect_demoted({"1234", "12", "1234", "1234"}, "");
}

TEST(DroppedVoters, voters_that_the_cluster_does_not_need_are_left_to_be_retired) {
  expect_demoted({"123", "123", "123", "12345", "12345"}, "");
  expect_demoted({"123", "123", "123", "", "12345"}, "");
  expect_demoted({"123", "123", "", "12345", "12345"}, "45");
}

TEST(DroppedVoters, no_single_file_demotes_anybody_among_three_voters_or_more) {
  for (unsigned subset = 1; subset < 32; ++subset) {
    for (unsigned down = 1; down <= 5; ++down) {
      VoterFiles cluster{"12345", "12345", "12345", "12345", "12345"};
      std::erase_if(cluster.reports[NodeId{1}].ids, [subset](NodeId id) { return (subset >> (raw(id) - 1)) % 2 == 0; });
      expect_demoted(cluster, "");
      cluster.reports.erase(NodeId{down});
      expect_demoted(cluster, "");
    }
  }
  expect_demoted({"1", "123", "123"}, "");
  expect_demoted({"12", "", "123"}, "");
}

TEST(DroppedVoters, halves_that_drop_each_other_are_only_reported) {
  const VoterFiles cluster{"123", "123", "123", "456", "456", "456"};
  EXPECT_EQ(cluster.demoted(), "");
  EXPECT_EQ(cluster.needed(), six);
  EXPECT_EQ(VoterFiles({"", "", "123", "456", "456", "456"}).demoted(), "123");
}

TEST(DroppedVoters, a_kept_voter_without_a_report_may_still_list_the_others) {
  VoterFiles cluster{six, six, six, "456", "456", "456"};
  cluster.reports[NodeId{6}] = {};
  EXPECT_EQ(cluster.demoted(), "");
}

TEST(DroppedVoters, the_files_of_observers_do_not_count) {
  VoterFiles cluster{six, six, six, "456", "456", "456"};
  for (const NodeId id : ids_in("456")) {
    cluster.current.members[raw(id) - 1].role = raft::MemberRole::learner;
  }
  expect_demoted(cluster, "");
  VoterFiles watched{six, six, six, "4567", "4567", "456", "1234567"};
  watched.current.members.back().role = raft::MemberRole::learner;
  watched.reports[NodeId{4}].observers = watched.reports[NodeId{5}].observers = ids_in("7");
  expect_demoted(watched, "123");
}

// Servers 1 to 5 are the old hosts. Of the new hosts, 6 and 7 vote, and the others are observers.
VoterFiles large_move(std::initializer_list<std::string_view> texts) {
  VoterFiles cluster(texts);
  for (raft::Member& member : cluster.current.members) {
    member.role = raw(member.id) <= 7 ? raft::MemberRole::voter : raft::MemberRole::learner;
  }
  return cluster;
}

constexpr std::string_view nine = "123456789";

TEST(DroppedVoters, observers_that_the_shorter_list_names_as_voters_count_and_are_promoted) {
  VoterFiles cluster = large_move({nine, nine, nine, nine, nine, "6789", "6789", "6789", "6789"});
  expect_demoted(cluster, "12345");
  EXPECT_EQ(digits_of(find_demotion(cluster.current, cluster.files()).value().promoted), "89");

  cluster.reports[NodeId{9}].observers = ids_in("9");
  EXPECT_EQ(digits_of(find_demotion(cluster.current, cluster.files()).value().promoted), "8");
}

TEST(DroppedVoters, the_forgotten_file_of_a_successor_keeps_the_running_voters) {
  VoterFiles cluster = large_move({nine, nine, nine, nine, nine, "6789", "6789", "6789", nine});
  EXPECT_EQ(cluster.demoted(), "");
  cluster.reports.erase(NodeId{1});
  EXPECT_EQ(cluster.demoted(), "1");
  EXPECT_EQ(digits_of(find_demotion(cluster.current, cluster.files()).value().promoted), "");
}

TEST(DroppedVoters, the_files_of_successors_count_for_the_report_when_no_demotion_is_due) {
  constexpr std::string_view five = "12345";
  const VoterFiles cluster = large_move({five, five, five, five, five, "6789", "6789", "6789", "6789"});
  EXPECT_EQ(cluster.demoted(), "");
  EXPECT_EQ(cluster.needed(), "1234567");
}

TEST(DroppedVoters, the_cluster_needs_them_during_joint_consensus) {
  VoterFiles cluster{six, six, six, "456", "456", "456"};
  cluster.current.outgoing = ids_in(six);
  for (const NodeId id : ids_in("123")) {
    cluster.current.members[raw(id) - 1].role = raft::MemberRole::voter_to_learner;
  }
  EXPECT_EQ(cluster.demoted(), "");
  EXPECT_EQ(cluster.needed(), "123");
}

TEST(DroppedVoters, the_groups_of_the_shorter_list_replace_those_of_the_cluster) {
  VoterFiles cluster{six, six, six, "456", "456", "456"};
  for (const NodeId id : ids_in(six)) {
    cluster.current.groups.push_back({.server = id, .group = raw(id) <= 3 ? 1U : 2U});
  }
  expect_demoted(cluster, "123");
  EXPECT_EQ(find_demotion(cluster.current, cluster.files()).value().groups, QuorumGroups());

  const QuorumGroups weighted{{.server = NodeId{4}, .weight = 2}, {.server = NodeId{5}}, {.server = NodeId{6}}};
  cluster.reports[NodeId{4}].groups = cluster.reports[NodeId{5}].groups = weighted;
  EXPECT_EQ(find_demotion(cluster.current, cluster.files()).value().groups, weighted);

  cluster.reports[NodeId{6}].ids = ids_in(six);
  cluster.reports.erase(NodeId{1});
  EXPECT_EQ(cluster.demoted(), "") << "servers 2 and 3 would remain voters without a group";
}

}  // namespace
}  // namespace quorate::node
