// Tests which servers the peer port knows, and at which addresses.

#include "replicated_log/node/members/peer_list.hpp"

#include <gtest/gtest.h>

namespace quorate::node::peer_list_test {
namespace {

constexpr NodeId self{1};

ServerList listed(std::initializer_list<std::uint64_t> ids) {
  ServerList cluster;
  for (const std::uint64_t id : ids) {
    cluster.push_back(
        formats::ServerLine{.id = id, .addresses = {{"listed", static_cast<std::uint16_t>(100 + id), 1}}});
  }
  return cluster;
}

raft::Member member(std::uint32_t id, const char* address) {
  return {.id = NodeId{id}, .incarnation_high = 10 + id, .incarnation_low = id, .address = address};
}

TEST(PeerList, the_log_says_who_and_the_server_lines_say_where) {
  const raft::Configuration configuration{
      .members = {member(1, "a:1:2"), member(2, "b:1:2"), member(3, "c:7:8"), member(4, "")}};
  const PeerList list = peers_of(configuration, {}, listed({1, 2, 5}), self);
  const std::vector<Peer> expected = {
      {.id = NodeId{2}, .incarnation = {12, 2}, .host = "listed", .port = 102},
      {.id = NodeId{3}, .incarnation = {13, 3}, .host = "c", .port = 7},
      {.id = NodeId{4}, .incarnation = {14, 4}, .host = "", .port = 0},
      {.id = NodeId{5}, .incarnation = {}, .host = "listed", .port = 105},
  };
  EXPECT_EQ(list.peers, expected);
  EXPECT_TRUE(list.removed.empty());
}

TEST(PeerList, who_was_removed_is_served_for_a_while_and_never_let_in_again) {
  const raft::Configuration configuration{.members = {member(1, "")},
                                          .removed = {{.id = NodeId{2}, .incarnation_high = 12, .incarnation_low = 2}}};
  const std::vector<raft::Progress> served{raft::Progress(NodeId{2}, Index{1}, MonoTime{0})};
  const PeerList during = peers_of(configuration, {.peers = served}, listed({1, 2}), self);
  ASSERT_EQ(during.peers.size(), 1U);
  EXPECT_EQ(during.peers[0], (Peer{.id = NodeId{2}, .incarnation = {12, 2}, .host = "listed", .port = 102}));
  EXPECT_TRUE(during.removed.empty()) << "its link would be closed";
  const PeerList led = peers_of(configuration, {.leader = NodeId{2}}, listed({1, 2}), self);
  EXPECT_EQ(led.peers, during.peers) << "it leads until its removal is committed, for which it needs answers (R-409)";
  EXPECT_TRUE(led.removed.empty());
  const PeerList after = peers_of(configuration, {}, listed({1, 2}), self);
  ASSERT_EQ(after.peers.size(), 1U);
  EXPECT_EQ(after.peers[0].incarnation, paxos::Incarnation{}) << "its successor may come";
  EXPECT_EQ(after.removed, (paxos::Seats{{.id = NodeId{2}, .incarnation = {12, 2}}}));
}

// server 2 has two removed incarnations, because it lost its disk once before it was removed.
TEST(PeerList, of_several_removed_data_directories_the_last_one_is_served) {
  const raft::Configuration configuration{.members = {member(1, "")},
                                          .removed = {{.id = NodeId{2}, .incarnation_high = 12, .incarnation_low = 2},
                                                      {.id = NodeId{2}, .incarnation_high = 22, .incarnation_low = 2}}};
  const paxos::Seats seats{{.id = NodeId{2}, .incarnation = {12, 2}}};
  const PeerList list = peers_of(configuration, {.leader = NodeId{2}, .seats = seats}, listed({1, 2}), self);
  ASSERT_EQ(list.peers.size(), 1U);
  EXPECT_EQ(list.peers[0].incarnation, seats[0].incarnation);
  EXPECT_EQ(list.removed, (paxos::Seats{{.id = NodeId{2}, .incarnation = {22, 2}}}));
  const PeerList unknown = peers_of(configuration, {.leader = NodeId{2}}, listed({1, 2}), self);
  EXPECT_EQ(unknown.removed.size(), 2U) << "it cannot be told which one leads";
}

TEST(PeerList, who_is_to_be_a_member_is_looked_for_and_never_this_server_itself) {
  std::vector<Peer> peers = {{.id = NodeId{2}, .incarnation = {12, 2}, .host = "b", .port = 1}};
  add_wanted(peers, listed({1, 2, 3}), self);
  ASSERT_EQ(peers.size(), 2U);
  EXPECT_EQ(peers[0].host, "b") << "who is known already stays";
  EXPECT_EQ(peers[1], (Peer{.id = NodeId{3}, .incarnation = {}, .host = "listed", .port = 103}));
}

TEST(PeerList, server_lines_that_differ_from_the_members_are_named) {
  const raft::Configuration configuration{.members = {member(1, ""), member(3, "")}};
  EXPECT_EQ(difference_between(listed({1, 3}), configuration), "");
  EXPECT_EQ(difference_between(listed({1, 2}), configuration),
            "server 2 is listed but is not a member, server 3 is a member but is not listed");
}

// ZooKeeper takes roles and addresses from the files, whereas Quorate takes them from the log.
TEST(PeerList, votes_and_addresses_that_differ_are_named_too) {
  const raft::Member same = member(1, "listed:101:1:participant");
  EXPECT_EQ(difference_between(listed({1, 2}), {.members = {same, member(2, "listed:102:1:observer")}}),
            "server 2 is listed as a voter but is an observer");
  EXPECT_EQ(difference_between(listed({1, 2}), {.members = {same, member(2, "before:102:1:participant")}}),
            "server 2 is listed at another address");
  const HostLookup one_machine = [](const std::string& /*host*/) { return std::vector<std::string>{"10.0.0.1"}; };
  EXPECT_EQ(difference_between(listed({1, 2}), {.members = {same, member(2, "alias:102:1:participant")}}, one_machine),
            "");
  EXPECT_EQ(difference_between(listed({1, 2}), {.members = {same, member(2, "listed:102:7:observer;2181")}}),
            "server 2 is listed as a voter but is an observer, server 2 is listed at another address, server 2 is "
            "listed with another client address");
}

}  // namespace
}  // namespace quorate::node::peer_list_test
