// PeerTable, PeerDialer and PeerAcceptor, each driven directly and with a clock that only the test moves.

#include <gtest/gtest.h>

#include "replicated_log/host/testing/peer_nodes.hpp"

namespace quorate::host::testing {
namespace {

struct PortParts {
  PeerPortConfig config{.self = identity_of(1)};
  PeerClock clock{.now = MonoTime{1'000'000}};
  net::Poller poller;
  SocketTransport transport{poller, {}};
  PeerInbox inbox;
  PeerPortStats stats;
  PeerTable table{config, clock, transport, inbox};
  net::Listener remote = any_listener();  // Listens at the configured address of server 2, and never answers.

  PortParts() {
    const formats::PeerIdentity two = identity_of(2);
    table.set_peers(
        {{.id = two.server, .incarnation = two.incarnation, .host = "127.0.0.1", .port = remote.address().port()}}, {});
  }

  PeerTable::Neighbour& neighbour() { return *table.find(NodeId{2}); }

  PeerTable::Link& open_inbound(const formats::PeerIdentity& other, formats::Lane lane) {
    PeerTable::Link& link = *table.add_link(std::move(*transport.connect(remote.address())), false, false);
    link.peer = other.server;
    link.lane = lane;
    table.open(link, 0, other, 1);
    return link;
  }

  [[nodiscard]] std::vector<LinkChange> changes() const {
    std::vector<LinkChange> all(inbox.events.size());
    std::ranges::transform(inbox.events, all.begin(), &LinkEvent::change);
    return all;
  }

  // Waits for the poller to report a tag of this kind; false after ten seconds.
  bool await(TagKind kind) {
    std::vector<net::Ready> ready;
    return run_until({}, [&] {
      poller.wait(clock.now, after_ms(clock.now, 10), ready);
      return std::ranges::any_of(ready, [kind](const net::Ready& each) { return kind_of(each.tag) == kind; });
    });
  }
};

TEST(peer_table, a_peer_is_connected_while_both_lanes_are_open) {
  PortParts parts;
  parts.open_inbound(identity_of(2), formats::Lane::control);
  EXPECT_TRUE(parts.changes().empty());
  PeerTable::Link& bulk = parts.open_inbound(identity_of(2), formats::Lane::bulk);
  EXPECT_EQ(parts.changes(), std::vector{LinkChange::connected});
  parts.table.close(bulk, "test");
  parts.table.on_connection_refused(parts.neighbour());  // No proof of death while the control lane is open.
  EXPECT_EQ(parts.changes(), (std::vector{LinkChange::connected, LinkChange::lost}));
  EXPECT_EQ(parts.neighbour().route(formats::Lane::bulk), nullptr);
}

TEST(peer_table, a_later_start_closes_the_old_links_and_discards_their_messages) {
  PortParts parts;
  parts.open_inbound(identity_of(2, 1), formats::Lane::bulk);
  parts.inbox.messages = {{.from = NodeId{2}, .message = {}}, {.from = NodeId{3}, .message = {}}};
  parts.open_inbound(identity_of(2, 2), formats::Lane::control);
  EXPECT_EQ(parts.changes(), std::vector{LinkChange::gone});
  EXPECT_EQ(parts.table.links().size(), 1U);
  ASSERT_EQ(parts.inbox.messages.size(), 1U);
  EXPECT_EQ(parts.inbox.messages.front().from, NodeId{3});
}

TEST(peer_dialer, dials_each_lane_once_and_doubles_the_backoff_up_to_a_second) {
  PortParts parts;
  PeerDialer dialer(parts.config, parts.clock, parts.transport, parts.table, parts.stats);
  dialer.dial_due(parts.neighbour());
  dialer.dial_due(parts.neighbour());
  EXPECT_EQ(parts.table.links().size(), 2U);
  PeerTable::Link* const& control = parts.neighbour().outbound[formats::Lane::control];
  for (const std::int64_t backoff_ms : {10, 20, 40, 80, 160, 320, 640, 1000, 1000}) {
    ASSERT_NE(control, nullptr);
    parts.table.close(*control, "test");
    parts.clock.now = after_ms(parts.clock.now, backoff_ms - 1);
    dialer.dial_due(parts.neighbour());
    EXPECT_EQ(control, nullptr) << backoff_ms;
    parts.clock.now = after_ms(parts.clock.now, 1);
    dialer.dial_due(parts.neighbour());
  }
}

TEST(peer_acceptor, evicts_the_oldest_pending_link_beyond_the_limit) {
  PortParts parts;
  std::vector<net::Listener> listeners;
  listeners.push_back(any_listener());
  const net::Address address = listeners.front().address();
  SocketTransport transport(parts.poller, std::move(listeners));
  PeerDialer dialer(parts.config, parts.clock, transport, parts.table, parts.stats);
  PeerAcceptor acceptor(parts.config, parts.clock, transport, parts.table, dialer, parts.stats);
  std::vector<net::Stream> clients;
  clients.reserve(33);
  for (int count = 0; count < 33; ++count) {
    clients.push_back(std::move(*net::Stream::connect(address)));
    ASSERT_TRUE(parts.await(TagKind::peer_listener));
    acceptor.accept(0);
  }
  EXPECT_EQ(parts.table.links().size(), 32U);
  EXPECT_EQ(parts.table.find_link(1), nullptr);
  EXPECT_EQ(parts.stats.refused, 1U);
}

}  // namespace
}  // namespace quorate::host::testing
