// Which addresses a server may dial (F-706).

#include "replica/members/relocation.hpp"

#include <gtest/gtest.h>
#include <string>
#include <vector>

namespace quorate::replica::relocation_test {
namespace {

using Hosts = std::vector<std::string>;  // Of servers 1, 2, and so on.

ServerList file(const Hosts& hosts) {
  ServerList listed;
  for (const std::string& host : hosts) {
    listed.push_back(wire::ServerLine{.id = listed.size() + 1, .addresses = {{host, 2888, 3888}}});
  }
  return listed;
}

raft::Configuration logged(const Hosts& hosts) {
  raft::Configuration configuration;
  for (const std::string& host : hosts) {
    const NodeId id{static_cast<std::uint32_t>(configuration.members.size() + 1)};
    configuration.members.push_back({.id = id, .address = host + ":2888:3888:participant"});
  }
  return configuration;
}

const raft::Configuration initial = logged({"a", "b", "c"});
constexpr NodeId first{1};

TEST(Relocation, compares_the_own_address) {
  EXPECT_FALSE(is_relocated(file({"a", "y", "z"}), initial, initial, first));
  EXPECT_TRUE(is_relocated(file({"x", "b", "c"}), initial, initial, first));
  EXPECT_FALSE(is_relocated(file({"x", "b", "c"}), logged({"x", "b", "c"}), initial, first)) << "moved by reconfig";
}

TEST(Relocation, compares_the_others_if_the_own_address_is_a_wildcard) {
  EXPECT_TRUE(is_relocated(file({"0.0.0.0", "y", "z"}), initial, initial, first));
  EXPECT_FALSE(is_relocated(file({"0.0.0.0", "b", "z"}), initial, initial, first));
  EXPECT_FALSE(is_relocated(file({"0.0.0.0", "b", "c"}), logged({"a", "y", "z"}), initial, first));
  EXPECT_FALSE(is_relocated(file({"0.0.0.0"}), initial, initial, first));
}

TEST(Relocation, tries_a_logged_address_only_if_a_reconfig_may_explain_it) {
  const raft::Configuration moved = logged({"m", "b", "c"});
  const ServerList stale = file({"a", "b", "c"});
  EXPECT_TRUE(may_be_at_logged_address(stale, moved, initial, first, 0));
  EXPECT_FALSE(may_be_at_logged_address(stale, moved, initial, first, listed_address(stale, first)));
  EXPECT_FALSE(may_be_at_logged_address(file({"x", "y", "z"}), initial, initial, first, 0));
  EXPECT_FALSE(may_be_at_logged_address(stale, logged({"0.0.0.0", "b", "c"}), initial, first, 0));
}

TEST(Relocation, leaves_only_listed_addresses) {
  std::vector<Peer> peers = {{.id = NodeId{2}, .incarnation = {}, .host = "y", .port = 1},
                             {.id = NodeId{3}, .incarnation = {}, .host = "c", .port = 1}};
  forget_unlisted_addresses(peers, file({"x", "y"}));
  EXPECT_EQ(peers[0].host, "y");
  EXPECT_EQ(peers[1].host, "");
}

}  // namespace
}  // namespace quorate::replica::relocation_test
