#include "replicated_log/host/peers/peer_screen.hpp"

#include <atomic>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <memory>
#include <string>
#include <vector>

#include "replicated_log/host/testing/peer_nodes.hpp"

// S-309. Every connection here comes from 127.0.0.1, so a server that is listed at another address looks as if it were
// behind NAT.

namespace quorate::host {
namespace {

using ::testing::HasSubstr;
using testing::introduce;
using testing::PeerNode;
using testing::run_until;

PeerNode node_at(std::string host, formats::PeerIdentity self) {
  return PeerNode(PeerPortConfig{.self = self}, 0, net::resolve, std::move(host));
}

// Server 2 at an address where nothing listens.
Peer absent_second(std::string host = "127.0.0.12") {
  return {.id = NodeId{2}, .incarnation = testing::identity_of(2).incarnation, .host = std::move(host), .port = 1};
}

// Lets six seconds pass, in which the nodes make many attempts to connect.
void keep_trying(const std::vector<PeerNode*>& nodes) {
  for (int step = 0; step < 240; ++step) {
    for (PeerNode* const node : nodes) {
      node->let_pass(25);
      node->turn();
    }
  }
}

const paxos::FoundingMessage join_request{.sender = {.high = 9}, .content = paxos::Ask{.nonce = 5}};

TEST(peer_screen, hears_nothing_from_an_unlisted_machine_and_names_the_way_on) {
  PeerNode one(testing::identity_of(1));
  PeerNode copy(testing::identity_of(2));
  one.know({absent_second()});
  copy.know({one.as_peer()});
  copy.port().send(one.id(), join_request);
  keep_trying({&one, &copy});
  EXPECT_TRUE(one.events.empty() && one.founding.empty() && copy.events.empty());
  EXPECT_TRUE(one.port().strangers().empty());
  EXPECT_THAT(one.port().trouble_with(copy.id()), HasSubstr("a machine at 127.0.0.1 claims to be server 2"));
  EXPECT_THAT(one.port().trouble_with(copy.id()), HasSubstr("cluster secret"));
  EXPECT_THAT(copy.port().trouble_with(one.id()), HasSubstr("cluster secret"));
}

TEST(peer_screen, connects_servers_that_are_both_behind_nat) {
  PeerNode one = node_at("127.0.0.11", testing::identity_of(1));
  PeerNode two = node_at("127.0.0.12", testing::identity_of(2));
  introduce({&one, &two});
  EXPECT_TRUE(run_until({&one, &two}, [&] {
    return one.is_connected(two) && two.is_connected(one) && one.port().is_reached(two.id()) &&
           two.port().is_reached(one.id());
  }));
  EXPECT_EQ(one.port().stats().refused + two.port().stats().refused, 0U);
}

TEST(peer_screen, finds_a_joining_server_behind_nat) {
  PeerNode member = node_at("127.0.0.11", testing::identity_of(1));
  formats::PeerIdentity empty = testing::identity_of(2);
  empty.cluster = {};
  PeerNode joiner = node_at("127.0.0.12", empty);
  Peer listed = joiner.as_peer();
  listed.incarnation = {};  // So nothing but its own hello makes the member dial it.
  member.know({listed});
  joiner.know({member.as_peer()});
  joiner.port().send(member.id(), join_request);
  EXPECT_TRUE(run_until({&member, &joiner}, [&] { return !member.founding.empty(); }));
}

TEST(peer_screen, a_later_start_elsewhere_does_not_disturb_the_member) {
  PeerNode one(testing::identity_of(1));
  PeerNode two = node_at("127.0.0.12", testing::identity_of(2));
  PeerNode copy(testing::identity_of(2, 2));
  introduce({&one, &two});
  copy.know({one.as_peer()});
  keep_trying({&copy, &one, &two});
  EXPECT_EQ(one.changes_of(two), std::vector{LinkChange::connected});
  EXPECT_TRUE(copy.events.empty());
}

TEST(peer_screen, accepts_any_listed_host_but_loopback_for_a_server_that_is_dialed_elsewhere) {
  const auto hosts = [](NodeId) { return std::vector<std::string>{"127.0.0.12", "::ffff:127.0.0.1"}; };
  PeerNode one(PeerPortConfig{.self = testing::identity_of(1), .hosts_of = hosts});
  PeerNode two(testing::identity_of(2));
  one.know({absent_second()});
  two.know({one.as_peer()});
  keep_trying({&one, &two});
  EXPECT_TRUE(one.events.empty());
  one.know({absent_second("")});
  EXPECT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two) && two.is_connected(one); }));
}

TEST(peer_screen, follows_a_name_to_its_new_addresses) {
  const auto has_moved = std::make_shared<std::atomic<bool>>(false);
  const auto resolve = [has_moved](std::string_view, std::uint16_t port) -> Result<std::vector<net::Address>> {
    return std::vector{*net::parse_address("127.0.0.13", port),
                       *net::parse_address(*has_moved ? "127.0.0.1" : "127.0.0.12", port)};
  };
  PeerNode one(PeerPortConfig{.self = testing::identity_of(1)}, 0, resolve);
  PeerNode two(testing::identity_of(2));
  one.know({absent_second("two")});
  two.know({one.as_peer()});
  keep_trying({&one, &two});
  EXPECT_TRUE(one.events.empty());
  *has_moved = true;
  EXPECT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two); }));
}

TEST(peer_screen, a_led_server_answers_only_the_bootstrap_questions_of_an_unknown_id) {
  PeerNode one(PeerPortConfig{.self = testing::identity_of(1), .needs_guest = [](NodeId) { return false; }});
  PeerNode unknown(testing::identity_of(9));
  unknown.know({one.as_peer()});
  unknown.port().send(one.id(), join_request);
  keep_trying({&one, &unknown});
  EXPECT_EQ(one.founding.size(), 1U);
  EXPECT_TRUE(unknown.events.empty());
}

TEST(peer_screen, a_link_does_not_become_a_members_when_its_id_is_listed_elsewhere) {
  PeerNode one(testing::identity_of(1));
  PeerNode early(testing::identity_of(2));
  early.know({one.as_peer()});
  ASSERT_TRUE(run_until({&one, &early}, [&] { return early.is_connected(one); }));
  one.know({absent_second()});
  EXPECT_FALSE(one.port().is_connected(early.id()));
}

}  // namespace
}  // namespace quorate::host
