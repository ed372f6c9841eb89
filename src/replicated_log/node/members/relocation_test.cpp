// Tests which addresses a server may dial (F-706).

#include "replicated_log/node/members/relocation.hpp"

#include <gtest/gtest.h>
#include <map>
#include <string>
#include <vector>

namespace quorate::node::relocation_test {
namespace {

using Hosts = std::vector<std::string>;  // The hosts of servers 1, 2, and so on.

ServerList file(const Hosts& hosts) {
  ServerList listed;
  for (const std::string& host : hosts) {
    listed.push_back(formats::ServerLine{.id = listed.size() + 1, .addresses = {{host, 2888, 3888}}});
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

// The hosts a, b and c resolve to 10.0.0.1 to 10.0.0.3, and "pool" resolves to the first two of those addresses.
const HostLookup name_service = [](const std::string& host) {
  const std::map<std::string, Hosts> names = {
      {"a", {"10.0.0.1", "fd00::1"}}, {"b", {"10.0.0.2"}}, {"c", {"10.0.0.3"}}, {"pool", {"10.0.0.1", "10.0.0.2"}}};
  return names.contains(host) ? names.at(host) : host.starts_with("10.") ? Hosts{host} : Hosts{};
};

bool is_elsewhere(const ServerList& listed, const raft::Configuration& current, const raft::Configuration& oldest,
                  NodeId self) {
  AddressMatcher matcher(name_service);
  return is_relocated(listed, current, oldest, self, matcher);
}

TEST(Relocation, compares_the_own_address) {
  EXPECT_FALSE(is_elsewhere(file({"a", "y", "z"}), initial, initial, first));
  EXPECT_TRUE(is_elsewhere(file({"x", "b", "c"}), initial, initial, first));
  EXPECT_FALSE(is_elsewhere(file({"x", "b", "c"}), logged({"x", "b", "c"}), initial, first)) << "moved by reconfig";
}

TEST(Relocation, compares_the_others_if_the_own_address_is_a_wildcard) {
  EXPECT_TRUE(is_elsewhere(file({"0.0.0.0", "y", "z"}), initial, initial, first));
  EXPECT_FALSE(is_elsewhere(file({"0.0.0.0", "b", "z"}), initial, initial, first));
  EXPECT_FALSE(is_elsewhere(file({"0.0.0.0", "b", "c"}), logged({"a", "y", "z"}), initial, first));
  EXPECT_FALSE(is_elsewhere(file({"0.0.0.0"}), initial, initial, first));
}

TEST(Relocation, another_spelling_is_no_move_if_another_member_has_stayed_too) {
  EXPECT_FALSE(is_elsewhere(file({"10.0.0.1", "b", "c"}), initial, initial, first));
  EXPECT_FALSE(is_elsewhere(file({"A", "10.0.0.2", "z"}), initial, initial, first));
  EXPECT_FALSE(is_elsewhere(file({"0.0.0.0", "10.0.0.2", "10.0.0.3"}), initial, initial, first));
  EXPECT_TRUE(is_elsewhere(file({"10.0.0.9", "b", "c"}), initial, initial, first));
  EXPECT_TRUE(is_elsewhere(file({"10.0.0.1", "y", "z"}), initial, initial, first)) << "a clone that has kept its name";
  EXPECT_TRUE(is_elsewhere(file({"10.0.0.1", "b", "c"}), logged({"pool", "b", "c"}), initial, first));
}

TEST(Relocation, a_returning_member_keeps_the_line_whose_address_it_announces) {
  AddressMatcher matcher(name_service);
  for (const auto& [announced, kept] : {std::pair("b", "b"), {"10.0.0.2", "b"}, {"10.0.0.3", "a"}, {"a", "a"}}) {
    raft::Member joiner = initial.members[0];
    keep_former_address(joiner, initial.members[1].address, listed_address(file({announced}), first), matcher);
    EXPECT_EQ(joiner.address.substr(0, 1), kept) << announced;
  }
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
}  // namespace quorate::node::relocation_test
