#include "replicated_log/host/peers/peer_port.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <future>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <memory>
#include <string>
#include <vector>

#include "replicated_log/formats/testing/peer_messages.hpp"
#include "replicated_log/host/testing/peer_nodes.hpp"

namespace quorate::host {
namespace {

using enum LinkChange;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::identity_of;
using testing::introduce;
using testing::PeerNode;
using testing::run_until;
using testing::Stranger;

formats::PeerMessage heartbeat(std::uint64_t round = 1) {
  return raft::Message(raft::Heartbeat{.term = Term{1}, .commit = Index{}, .round = round});
}
formats::PeerMessage part_of_snapshot(std::size_t bytes, std::uint64_t offset = 0) {
  return raft::Message(raft::SnapshotChunk{.term = Term{1},
                                           .id = {.sender_term = Term{1}, .point = {}, .configuration = {}},
                                           .offset = offset,
                                           .total = 1,
                                           .bytes = Blob::adopt(std::string(bytes, 'x'))});
}
bool is_heartbeat(const PeerPort::Received& received) {
  const auto* const message = std::get_if<raft::Message>(&received.message);
  return message != nullptr && std::holds_alternative<raft::Heartbeat>(*message);
}

TEST(peer_port, links_all_members_and_carries_every_message) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  PeerNode three(identity_of(3));
  const std::vector<PeerNode*> all = {&one, &two, &three};
  introduce(all);
  ASSERT_TRUE(run_until(
      all, [&] { return std::ranges::all_of(all, [&](const PeerNode* node) { return node->events.size() == 2; }); }));
  for (const PeerNode* const node : all) {
    for (const PeerNode* const other : all) {
      EXPECT_TRUE(node == other || node->is_connected(*other));
    }
  }
  const std::vector<formats::PeerMessage> messages = formats::testing::MessageMaker(1).members();
  for (const formats::PeerMessage& message : messages) {
    one.send(two, message);
    three.send(two, message);
  }
  ASSERT_TRUE(run_until(all, [&] { return two.messages.size() == 2 * messages.size(); }));
  for (const PeerNode* const sender : {&one, &three}) {
    for (const formats::PeerMessage& message : messages) {
      EXPECT_TRUE(std::ranges::any_of(two.messages, [&](const PeerPort::Received& received) {
        return received.from == sender->id() && received.message == message;
      }));
    }
  }
  EXPECT_EQ(one.messages.size() + three.messages.size(), 0U);
}

TEST(peer_port, carries_status_frames_between_members_only) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  one.know({two.as_peer()});  // To server 2, server 1 is a guest.
  ASSERT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two); }));
  EXPECT_FALSE(two.port().send_status(one.id(), "to a guest"));
  EXPECT_FALSE(one.port().send_status(two.id(), std::string(formats::status_bytes_max + 1, 'x')));
  ASSERT_TRUE(one.port().send_status(two.id(), "from a guest"));
  one.send(two, heartbeat());
  ASSERT_TRUE(run_until({&one, &two}, [&] { return !two.messages.empty(); }));
  EXPECT_TRUE(two.port().take_status().empty());
  two.know({one.as_peer()});
  ASSERT_TRUE(one.port().send_status(two.id(), "from a member"));
  std::vector<PeerPort::StatusReceived> received;
  ASSERT_TRUE(run_until({&one, &two}, [&] { return !(received = two.port().take_status()).empty(); }));
  EXPECT_EQ(received.front().second.view(), "from a member");
}

constexpr formats::VersionRange too_old{.lowest = 1, .highest = formats::known_versions.lowest - 1};
constexpr std::string_view upgrade_step =
    "server 2 runs Quorate 0.6.0 or earlier, which cannot run beside this release. Either stop all servers and start "
    "them all on this release, or upgrade one server at a time to 0.7.0 first";

PeerPortConfig first_with_log(std::vector<std::string>& warnings) {
  const auto keep = [&warnings](LogLevel level, std::string_view line) {
    if (level == LogLevel::warning) {
      warnings.emplace_back(line);
    }
  };
  return {.self = identity_of(1), .logger = {.sink = keep}};
}

// Greets `node` as server 2, and returns the verdict.
formats::Verdict verdict_for(PeerNode& node, formats::VersionRange versions, formats::Lane lane) {
  Stranger peer(node);
  std::string greeting;
  formats::encode_hello(
      greeting, {.versions = versions, .sender = identity_of(2), .receiver = NodeId{1}, .lane = lane, .connection = 1});
  peer.say(greeting);
  EXPECT_TRUE(run_until({&node}, [&] { return !peer.listen().empty(); }));
  return formats::decode_hello_answer(peer.listen()).value().value().value.verdict;
}

TEST(peer_port, refuses_an_older_release_on_every_lane_and_logs_the_step_once) {
  std::vector<std::string> warnings;
  PeerNode one(first_with_log(warnings));
  one.know({{.id = NodeId{2}, .incarnation = identity_of(2).incarnation, .host = {}}});
  for (const formats::Lane lane : {formats::Lane::founding, formats::Lane::control, formats::Lane::bulk}) {
    EXPECT_EQ(verdict_for(one, too_old, lane), formats::Verdict::version);
  }
  EXPECT_EQ(warnings, std::vector{std::string(upgrade_step)});
  EXPECT_EQ(one.port().trouble_with(NodeId{2}), upgrade_step);
  EXPECT_TRUE(one.events.empty()) << "it is neither connected nor gone";
  EXPECT_TRUE(one.port().is_incompatible(NodeId{2}));

  const formats::VersionRange upgraded{.lowest = too_old.lowest, .highest = formats::known_versions.lowest};
  EXPECT_EQ(verdict_for(one, upgraded, formats::Lane::control), formats::Verdict::welcome) << "0.7.0 greets like this";
  EXPECT_FALSE(one.port().is_incompatible(NodeId{2}));
}

TEST(peer_port, concludes_nothing_else_from_the_refusal_by_an_older_release) {
  std::vector<std::string> warnings;
  PeerNode one(first_with_log(warnings));
  net::Listener older = testing::any_listener();
  one.know({{.id = NodeId{2}, .incarnation = {.high = 99}, .host = "127.0.0.1", .port = older.address().port()}});
  std::string answer;
  formats::encode_hello_answer(answer,
                               {.versions = too_old, .sender = identity_of(2), .verdict = formats::Verdict::version});
  std::vector<Stranger> links;
  ASSERT_TRUE(run_until({&one}, [&] {
    net::Listener::Accepted accepted;
    if (older.accept(accepted) == net::Listener::Outcome::accepted) {
      links.emplace_back(std::move(accepted.stream)).say(answer);
    }
    return one.port().stats().refused >= 2;
  }));
  EXPECT_EQ(warnings, std::vector{std::string(upgrade_step)});
  EXPECT_TRUE(one.events.empty());
  EXPECT_TRUE(one.port().strangers().empty()) << "another data directory there must not replace the member's";
  EXPECT_FALSE(one.port().is_removed() || one.port().is_wanted_anew() || one.port().is_refused_as_copy());
  EXPECT_TRUE(one.port().is_incompatible(NodeId{2}));
  one.let_pass(6000);
  one.turn();
  EXPECT_FALSE(one.port().is_incompatible(NodeId{2})) << "it has stopped answering";
}

// R-801, K-06, K-37: who connects is told why, and both sides have refused, also where a server of another cluster has
// taken over an address.
TEST(peer_port, refuses_every_mismatch) {
  struct Case {
    formats::Verdict verdict;
    void (*spoil)(PeerPortConfig& second, NodeId& listed_as);
  };
  const std::vector<Case> cases = {
      {formats::Verdict::foreign_cluster, [](PeerPortConfig& second, NodeId&) { second.self.cluster.low = 9; }},
      {formats::Verdict::no_cluster, [](PeerPortConfig& second, NodeId&) { second.self.cluster = {}; }},
      {formats::Verdict::feature_level,
       [](PeerPortConfig& second, NodeId&) { second.feature_level = formats::known_feature_level() + 1; }},
      {formats::Verdict::wrong_receiver, [](PeerPortConfig&, NodeId& listed_as) { listed_as = NodeId{3}; }},
  };
  for (const Case& each : cases) {
    PeerPortConfig second{.self = identity_of(2)};
    NodeId listed_as = second.self.server;
    each.spoil(second, listed_as);
    PeerNode one(identity_of(1));
    PeerNode two(second);
    Peer listed = two.as_peer();
    listed.id = listed_as;
    one.know({listed});
    const std::string why(formats::describe(each.verdict));
    EXPECT_TRUE(run_until({&one, &two}, [&] { return !one.port().trouble_with(listed_as).empty(); })) << why;
    EXPECT_THAT(one.port().trouble_with(listed_as), HasSubstr(why));
    EXPECT_TRUE(one.port().stats().refused > 0 && two.port().stats().refused > 0) << why;
    EXPECT_TRUE(one.events.empty() && two.events.empty()) << why;
    EXPECT_FALSE(one.port().is_connected(listed_as)) << why;
  }
}

// a server that was down while another one was replaced learns of it from that one, and counts on nothing it
// says.
TEST(peer_port, hears_members_that_it_does_not_know_yet_as_guests) {
  PeerNode behind(identity_of(1));
  PeerNode leader(identity_of(2));
  leader.know({behind.as_peer()});
  ASSERT_TRUE(run_until({&behind, &leader}, [&] { return leader.is_connected(behind); }));
  leader.send(behind, raft::Message(raft::HeartbeatReply{.term = Term{1}, .round = 1}));
  leader.send(behind, heartbeat());
  ASSERT_TRUE(run_until({&behind, &leader}, [&] { return !behind.messages.empty(); }));
  EXPECT_TRUE(behind.messages.size() == 1 && is_heartbeat(behind.messages[0]));
  behind.send(leader, raft::Message(raft::HeartbeatReply{.term = Term{1}, .round = 1}));
  EXPECT_TRUE(run_until({&behind, &leader}, [&] { return leader.messages.size() == 1; }));
  EXPECT_FALSE(behind.port().is_connected(leader.id()));
  EXPECT_TRUE(behind.events.empty());

  behind.know({leader.as_peer()});
  EXPECT_TRUE(behind.port().is_connected(leader.id()));
  EXPECT_TRUE(run_until({&behind, &leader}, [&] { return behind.is_connected(leader); }));
  EXPECT_THAT(leader.changes_of(behind), ElementsAre(connected)) << "the links stood all the time";
}

// F-702
TEST(peer_port, refuses_a_second_server_under_the_id_of_a_member_that_is_here) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  introduce({&one, &two});
  ASSERT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two) && two.is_connected(one); }));
  formats::PeerIdentity twin = identity_of(2);
  twin.incarnation.high = 99;
  PeerNode three(twin);
  three.know({one.as_peer()});
  EXPECT_TRUE(run_until({&one, &two, &three}, [&] {
    return three.port().trouble_with(one.id()).contains(formats::describe(formats::Verdict::incarnation)) &&
           one.port().trouble_with(two.id()).contains(formats::describe(formats::Verdict::incarnation));
  }));
  EXPECT_THAT(one.changes_of(two), ElementsAre(connected));
}

//
TEST(peer_port, proves_that_a_process_is_dead_and_finds_the_next_one) {
  PeerNode one(identity_of(1));
  auto two = std::make_unique<PeerNode>(identity_of(2));
  introduce({&one, two.get()});
  ASSERT_TRUE(run_until({&one, two.get()}, [&] { return one.is_connected(*two) && two->is_connected(one); }));
  const std::uint16_t port = two->address_port();
  two.reset();
  ASSERT_TRUE(run_until({&one}, [&] { return !one.events.empty() && one.events.back().change == gone; }));
  two = std::make_unique<PeerNode>(identity_of(2, 2), port);
  introduce({&one, two.get()});
  ASSERT_TRUE(run_until({&one, two.get()}, [&] { return one.is_connected(*two) && two->is_connected(one); }));
  EXPECT_THAT(one.changes_of(*two), ElementsAre(connected, lost, gone, connected)) << "the death is told once";
  one.send(*two, heartbeat());
  EXPECT_TRUE(run_until({&one, two.get()}, [&] { return two->messages.size() == 1; }));
}

TEST(peer_port, takes_a_later_start_for_proof_as_well) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  introduce({&one, &two});
  ASSERT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two) && two.is_connected(one); }));
  // The old process hangs: its connections stand, its port is another one's.
  PeerNode two_anew(identity_of(2, 2));
  two_anew.know({one.as_peer()});
  ASSERT_TRUE(run_until({&one, &two_anew}, [&] { return one.changes_of(two).size() >= 4; }));
  EXPECT_THAT(one.changes_of(two), ElementsAre(connected, lost, gone, connected));
  // And the old one is let in no more.
  EXPECT_TRUE(run_until({&one, &two, &two_anew}, [&] {
    return two.port().trouble_with(one.id()).contains(formats::describe(formats::Verdict::outdated));
  }));
}

// F-706
TEST(peer_port, refuses_a_later_start_while_the_member_answers) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  introduce({&one, &two});
  ASSERT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two) && two.is_connected(one); }));
  PeerNode copy(identity_of(2, 2));
  copy.know({one.as_peer()});
  EXPECT_TRUE(run_until({&one, &two, &copy}, [&] { return copy.port().is_refused_as_copy(); }));
  EXPECT_THAT(one.changes_of(two), ElementsAre(connected));
  EXPECT_TRUE(copy.events.empty());
  EXPECT_FALSE(two.port().is_refused_as_copy());
}

// The half-open links would outlast the test.
TEST(peer_port, admits_a_restart_at_the_same_address_before_the_old_links_time_out) {
  const formats::Origin origin{.address = 5, .is_bound = true};
  PeerNode one(PeerPortConfig{.self = identity_of(1), .election_ms = 600'000});
  PeerNode two(PeerPortConfig{.self = identity_of(2), .origin = origin});
  introduce({&one, &two});
  ASSERT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two) && two.is_connected(one); }));
  PeerNode restarted(PeerPortConfig{.self = identity_of(2, 2), .origin = origin});
  restarted.know({one.as_peer()});
  EXPECT_TRUE(run_until({&one, &restarted}, [&] { return restarted.is_connected(one); }));
  EXPECT_THAT(one.changes_of(two), ::testing::Contains(gone));
}

// A reset alone proves nothing.
TEST(peer_port, reconnects_at_once_to_who_lives) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  introduce({&one, &two});
  ASSERT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two) && two.is_connected(one); }));
  two.port().reject(one.id(), "the test says so");
  ASSERT_TRUE(run_until({&one, &two}, [&] { return one.changes_of(two).size() >= 3; }));
  EXPECT_THAT(one.changes_of(two), ElementsAre(connected, lost, connected));
  EXPECT_EQ(two.port().stats().broken, 1U);
}

// a heartbeat does not wait behind what was sent before it in bulk.
TEST(peer_port, lets_heartbeats_pass_bulk) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  introduce({&one, &two});
  ASSERT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two) && two.is_connected(one); }));
  constexpr std::size_t parts = 28;
  for (std::size_t part = 0; part < parts; ++part) {
    one.send(two, part_of_snapshot(1U << 20, part));
  }
  one.send(two, heartbeat());
  ASSERT_TRUE(run_until({&one, &two}, [&] { return std::ranges::any_of(two.messages, is_heartbeat); }));
  EXPECT_LT(two.messages.size(), parts / 2) << "most of the bulk is still on its way";
  EXPECT_TRUE(run_until({&one, &two}, [&] { return two.messages.size() == parts + 1; }));
}

// a full queue loses messages, says so, and goes on.
TEST(peer_port, reports_a_full_lane_and_goes_on_when_it_has_emptied) {
  PeerNode one(PeerPortConfig{.self = identity_of(1), .queue_bytes_max = 1U << 20});
  PeerNode two(identity_of(2));
  introduce({&one, &two});
  ASSERT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two) && two.is_connected(one); }));
  std::uint64_t sent = 0;
  ASSERT_TRUE(run_until({&one}, [&] {
    one.send(two, part_of_snapshot(512U << 10, sent++));
    return !one.is_connected(two);
  }));
  const std::uint64_t unsent = one.port().stats().unsent;
  EXPECT_GE(unsent, 1U);
  one.send(two, part_of_snapshot(1, sent++));
  EXPECT_EQ(one.port().stats().unsent, unsent + 1) << "what follows a lost message would only be refused there";
  one.send(two, heartbeat());
  ASSERT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two); }));
  EXPECT_THAT(one.changes_of(two), ElementsAre(connected, lost, connected));
  EXPECT_THAT(two.changes_of(one), ElementsAre(connected)) << "the link stood all the time";
  one.send(two, part_of_snapshot(1, 1000));
  ASSERT_TRUE(run_until({&one, &two}, [&] { return two.messages.size() == sent - unsent + 1; }));
}

// Connections to a peer that is a listener and no more: they are greeted, and then nothing comes.
std::vector<Stranger> greet(PeerNode& node, net::Listener& listener, const formats::PeerIdentity& as) {
  std::vector<Stranger> links;
  EXPECT_TRUE(run_until({&node}, [&] {
    net::Listener::Accepted accepted;
    if (listener.accept(accepted) == net::Listener::Outcome::accepted) {
      std::string answer;
      formats::encode_hello_answer(answer, formats::HelloAnswer{.sender = as});
      links.emplace_back(std::move(accepted.stream)).say(answer);
    }
    return links.size() == 2 && !node.events.empty() && node.events.back().change == connected;
  }));
  return links;
}

// F-110: a cut cable sends no end.
TEST(peer_port, gives_up_who_is_silent_but_not_after_a_pause_of_its_own) {
  PeerNode one(identity_of(1));
  net::Listener listener = testing::any_listener();
  const Peer peer{.id = NodeId{2},
                  .incarnation = identity_of(2).incarnation,
                  .host = "127.0.0.1",
                  .port = listener.address().port()};
  one.know({peer});
  std::vector<Stranger> links = greet(one, listener, identity_of(2));
  one.let_pass(60'000);
  one.turn();
  one.turn();
  EXPECT_EQ(one.events.size(), 1U) << "this server slept, not the other one";
  std::size_t turns = 0;
  for (; one.events.back().change == connected && turns < 100; ++turns) {
    one.let_pass(300);
    one.turn();
  }
  EXPECT_GT(turns, 5U) << "it was given some time";
  EXPECT_EQ(one.events.back().change, lost);
  EXPECT_GT(links.front().listen().size(), 85U) << "and it was asked";
}

// Server 2's lane for large messages, by hand: its greeting has been answered.
Stranger greet_as_second(PeerNode& node) {
  Stranger member(node);
  std::string greeting;
  formats::encode_hello(
      greeting, {.sender = identity_of(2), .receiver = NodeId{1}, .lane = formats::Lane::bulk, .connection = 1});
  member.say(greeting);
  EXPECT_TRUE(run_until({&node}, [&] { return !member.listen().empty(); }));
  return member;
}

// F-108: on a slow link the ping, and its answer, wait behind what is under way.
TEST(peer_port, who_takes_much_slowly_is_not_silent) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  one.know({two.as_peer()});
  Stranger member = greet_as_second(one);
  for (std::uint64_t part = 0; part < 16; ++part) {
    one.send(two, part_of_snapshot(1U << 20, part));
  }
  const auto turn = [&one] {
    one.let_pass(300);
    one.turn();
  };
  for (int turns = 0; turns < 80; ++turns) {
    turn();
    member.listen(100'000);
  }
  EXPECT_FALSE(member.is_over());
  for (int turns = 0; turns < 80; ++turns) {
    turn();
  }
  EXPECT_TRUE(member.is_over()) << "and then it took nothing for long";
}

// F-109: after a damaged length, the peer takes everything for the rest of one frame, and never sees the ping.
TEST(peer_port, who_takes_everything_and_answers_no_ping_is_silent) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  one.know({two.as_peer()});
  Stranger member = greet_as_second(one);
  for (std::uint64_t part = 0; part < 80 && !member.is_over(); ++part) {
    one.send(two, part_of_snapshot(100, part));
    one.let_pass(300);
    one.turn();
    member.listen();
  }
  EXPECT_TRUE(member.is_over());
}

TEST(peer_port, who_owes_the_rest_of_a_frame_is_not_pinged) {  // F-109
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  one.know({two.as_peer()});
  Stranger member = greet_as_second(one);
  const std::size_t greeting_bytes = member.listen().size();
  member.say("half a header");
  for (int turns = 0; turns < 80 && !member.is_over(); ++turns) {
    one.turn();
    one.let_pass(300);
    EXPECT_EQ(member.listen().size(), greeting_bytes);
  }
  EXPECT_TRUE(member.is_over());
}

// Whoever answered at the old address would be taken for who lives at the new one.
TEST(peer_port, a_server_that_has_moved_is_not_at_home_where_it_was) {
  PeerNode one(identity_of(1));
  PeerNode before(identity_of(2));
  PeerNode after(identity_of(2, 2));
  one.know({before.as_peer()});
  const paxos::Seat seat{.id = NodeId{2}, .incarnation = identity_of(2).incarnation};
  one.port().send_home(NodeId{2}, {.sender = identity_of(1).incarnation, .content = paxos::Ask{.nonce = 5}});
  ASSERT_TRUE(run_until({&one, &before}, [&] { return one.port().is_at_home(seat); }));
  one.know({after.as_peer()});
  EXPECT_FALSE(one.port().is_at_home(seat));
}

TEST(peer_port, a_late_answer_from_the_old_address_does_not_confirm_the_new_one) {
  PeerNode one(identity_of(1));
  PeerNode before(identity_of(2));
  PeerNode after(identity_of(2));
  one.know({before.as_peer()});
  for (int turns = 0; turns < 5; ++turns) {
    one.turn();
  }
  one.know({after.as_peer()});
  for (int turns = 0; turns < 20; ++turns) {
    before.turn();
    one.turn();
  }
  EXPECT_FALSE(one.port().is_reached(NodeId{2}));
  EXPECT_TRUE(run_until({&one, &after}, [&] { return one.port().is_reached(NodeId{2}); }));
}

TEST(peer_port, is_unmoved_by_garbage) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  Stranger web(one);
  web.say("GET / HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(run_until({&one}, [&] { return web.is_over(); }));
  EXPECT_TRUE(web.listen().empty()) << "no answer for who does not speak the protocol";

  // A member's greeting, then a frame that does not check.
  one.know({two.as_peer()});
  Stranger member = greet_as_second(one);
  member.say(std::string(100, '\x01'));
  EXPECT_TRUE(run_until({&one}, [&] { return member.is_over(); }));
  EXPECT_EQ(one.port().stats().broken, 1U);
  EXPECT_TRUE(one.messages.empty());

  introduce({&one, &two});
  EXPECT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two) && two.is_connected(one); }));
}

// frames of an older connection do not count, whichever arrives first.
TEST(peer_port, keeps_the_latest_connection_of_a_lane) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  Peer unreachable = two.as_peer();
  unreachable.host.clear();
  one.know({unreachable});
  const auto hello = [](std::uint64_t connection) {
    std::string bytes;
    formats::encode_hello(
        bytes,
        {.sender = identity_of(2), .receiver = NodeId{1}, .lane = formats::Lane::control, .connection = connection});
    return bytes;
  };
  const auto verdict = [](Stranger& stranger) { return static_cast<formats::Verdict>(stranger.listen().back()); };
  Stranger second(one);
  second.say(hello(5));
  ASSERT_TRUE(run_until({&one}, [&] { return !second.listen().empty(); }));
  EXPECT_EQ(verdict(second), formats::Verdict::welcome);
  Stranger first(one);
  first.say(hello(4));
  ASSERT_TRUE(run_until({&one}, [&] { return first.is_over(); }));
  EXPECT_EQ(verdict(first), formats::Verdict::outdated);
  EXPECT_FALSE(second.is_over());
  Stranger third(one);
  third.say(hello(6));
  ASSERT_TRUE(run_until({&one}, [&] { return !third.listen().empty(); }));
  EXPECT_EQ(verdict(third), formats::Verdict::welcome);
  EXPECT_TRUE(run_until({&one}, [&] { return second.is_over(); }));
}

// S-303: many who say nothing do not keep a member out.
TEST(peer_port, has_room_for_members_whoever_else_connects) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  std::vector<Stranger> crowd;
  for (int count = 0; count < 100; ++count) {
    crowd.emplace_back(one);
    one.turn();
  }
  introduce({&one, &two});
  EXPECT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two) && two.is_connected(one); }));
  const auto here = std::ranges::count_if(crowd, [](Stranger& each) { return !each.is_over(); });
  EXPECT_LE(here, 32);
}

// A member that this server cannot reach is answered on its own connections.
TEST(peer_port, answers_a_member_whose_address_it_does_not_know) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  Peer hidden = two.as_peer();
  hidden.host.clear();
  one.know({hidden});
  two.know({one.as_peer()});
  ASSERT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two) && two.is_connected(one); }));
  one.send(two, heartbeat());
  two.send(one, part_of_snapshot(10));
  EXPECT_TRUE(run_until({&one, &two}, [&] { return one.messages.size() == 1 && two.messages.size() == 1; }));
}

//
TEST(peer_port, lets_go_of_who_was_removed) {
  PeerNode one(identity_of(1));
  PeerNode two(identity_of(2));
  introduce({&one, &two});
  ASSERT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two) && two.is_connected(one); }));
  one.know({}, {{.id = two.id(), .incarnation = identity_of(2).incarnation}});
  EXPECT_FALSE(one.port().is_connected(two.id()));
  ASSERT_TRUE(run_until({&one, &two}, [&] { return !two.is_connected(one); }));
  EXPECT_TRUE(run_until({&one, &two}, [&] {
    return two.port().trouble_with(one.id()).contains(formats::describe(formats::Verdict::removed));
  }));
}

// a member goes on answering servers that are in no cluster, whether it lists them or not.
TEST(peer_port, carries_founding_messages_between_strangers) {
  PeerNode member(identity_of(1));
  formats::PeerIdentity empty = identity_of(9);
  empty.cluster = {};
  PeerNode fresh(empty);
  Peer listed = member.as_peer();
  listed.incarnation = {};
  fresh.know({listed});
  const paxos::FoundingMessage question{.sender = empty.incarnation, .content = paxos::Ask{.nonce = 5}};
  fresh.port().send(member.id(), question);
  ASSERT_TRUE(run_until({&member, &fresh}, [&] { return member.founding.size() == 1; }));
  EXPECT_EQ(member.founding[0].first, fresh.id());
  EXPECT_TRUE(member.founding[0].second == question);
  const paxos::FoundingMessage answer{.sender = identity_of(1).incarnation, .content = paxos::Answer{.nonce = 5}};
  member.port().send(fresh.id(), answer);
  ASSERT_TRUE(run_until({&member, &fresh}, [&] { return fresh.founding.size() == 1; }));
  EXPECT_TRUE(fresh.founding[0].second == answer);
  EXPECT_TRUE(member.events.empty() && fresh.events.empty()) << "nobody is a member by that";
}

// F-702: two new machines with one id, and one of them is switched off.
TEST(peer_port, goes_on_hearing_a_stranger_whose_double_has_gone) {
  PeerNode member(identity_of(1));
  Peer listed = member.as_peer();
  listed.incarnation = {};
  const auto stranger = [&listed](std::uint64_t incarnation) {
    formats::PeerIdentity empty = identity_of(9);
    empty.cluster = {};
    empty.incarnation.high = incarnation;
    auto node = std::make_unique<PeerNode>(empty);
    node->know({listed});
    return node;
  };
  const auto ask = [&member](PeerNode& node) {
    const std::size_t heard = member.founding.size();
    node.port().send(member.id(), paxos::FoundingMessage{.sender = {.high = 9}, .content = paxos::Ask{.nonce = 5}});
    return run_until({&member, &node}, [&] { return member.founding.size() > heard; });
  };
  const auto first = stranger(9);
  auto second = stranger(99);
  ASSERT_TRUE(ask(*first) && ask(*second));
  second.reset();
  for (int turn = 0; turn < 50; ++turn) {
    member.let_pass(20);
    member.turn();
  }
  EXPECT_TRUE(ask(*first));
}

// a name service that hangs concerns the peer whose name was asked for, and nobody else.
TEST(peer_port, resolves_names_without_waiting_for_them) {
  const auto released = std::make_shared<std::promise<void>>();
  const std::shared_future<void> release = released->get_future().share();
  const auto resolve = [release](std::string_view host, std::uint16_t port) -> Result<std::vector<net::Address>> {
    if (host == "hangs") {
      release.wait();
    }
    return host == "fails" ? failure(ErrorCode::not_found, "no such name")
                           : Result<std::vector<net::Address>>({*net::parse_address("127.0.0.1", port)});
  };
  PeerNode one(PeerPortConfig{.self = identity_of(1)}, 0, resolve);
  PeerNode two(identity_of(2));
  PeerNode three(identity_of(3));
  PeerNode four(identity_of(4));
  std::vector<Peer> peers = {two.as_peer(), three.as_peer(), four.as_peer()};
  peers[0].host = "hangs";
  peers[1].host = "answers";
  peers[2].host = "fails";
  one.know(peers);
  EXPECT_TRUE(run_until({&one, &three}, [&] { return !one.port().trouble_with(four.id()).empty(); }));
  EXPECT_THAT(one.port().trouble_with(four.id()), HasSubstr("no such name"));
  three.know({one.as_peer()});
  EXPECT_TRUE(run_until({&one, &three}, [&] { return one.is_connected(three); }));
  EXPECT_FALSE(one.port().is_connected(two.id()));
  released->set_value();
  two.know({one.as_peer()});
  EXPECT_TRUE(run_until({&one, &two, &three}, [&] { return one.is_connected(two); }));
}

// it answered once, and is gone when the peer has to be found again.
TEST(peer_port, goes_on_with_old_addresses_without_a_name_service) {
  const auto is_gone = std::make_shared<std::atomic<bool>>(false);
  const auto resolve = [is_gone](std::string_view, std::uint16_t port) -> Result<std::vector<net::Address>> {
    return *is_gone ? failure(ErrorCode::not_found, "no such name")
                    : Result<std::vector<net::Address>>({*net::parse_address("127.0.0.1", port)});
  };
  PeerNode one(PeerPortConfig{.self = identity_of(1)}, 0, resolve);
  Peer unreachable = one.as_peer();
  unreachable.host.clear();  // So that only the one side connects.
  std::uint16_t port = 0;
  {
    PeerNode two(identity_of(2));
    Peer named = two.as_peer();
    named.host = "two";
    port = named.port;
    one.know({named});
    two.know({unreachable});
    ASSERT_TRUE(run_until({&one, &two}, [&] { return one.is_connected(two); }));
  }
  *is_gone = true;
  ASSERT_TRUE(
      run_until({&one}, [&] { return one.port().trouble_with(NodeId{2}).find("no such name") != std::string::npos; }));
  PeerNode two(identity_of(2, 2), port);
  two.know({unreachable});
  EXPECT_TRUE(run_until({&one, &two}, [&] { return one.port().is_connected(two.id()); }));
}

}  // namespace
}  // namespace quorate::host
