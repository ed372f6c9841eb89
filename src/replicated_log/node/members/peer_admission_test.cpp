#include "replicated_log/node/members/peer_admission.hpp"

#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "replicated_log/formats/peer/peer_payload.hpp"
#include "replicated_log/formats/testing/peer_messages.hpp"

namespace quorate::node::admission {  // Its names mean something else elsewhere in this room.
namespace {

using formats::Lane;
using formats::Verdict;

const formats::PeerIdentity self{
    .cluster = {.high = 1, .low = 2}, .server = NodeId{1}, .incarnation = {.high = 3, .low = 4}, .start = 5};
const formats::PeerIdentity other{
    .cluster = {.high = 1, .low = 2}, .server = NodeId{2}, .incarnation = {.high = 6, .low = 7}, .start = 8};
const Acquaintance known{.self = self, .feature_level = 1, .incarnation = other.incarnation, .start = 8, .removed = {}};
const paxos::Seats removed = {{.id = other.server, .incarnation = other.incarnation}};
const formats::Hello hello{.sender = other, .receiver = NodeId{1}, .lane = Lane::control, .connection = 9};
const formats::HelloAnswer answer{.sender = other};

// R-801, K-55: each field wrong once, for who connects and for who is connected to.
TEST(peer_admission, refuses_every_mismatch) {
  struct Case {
    Verdict verdict;
    void (*spoil)(formats::Hello& hello, Acquaintance& known);
  };
  const std::vector<Case> cases = {
      {Verdict::welcome, [](formats::Hello&, Acquaintance&) {}},
      {Verdict::version, [](formats::Hello& it, Acquaintance&) { it.versions = {.lowest = 98, .highest = 99}; }},
      {Verdict::foreign_cluster, [](formats::Hello& it, Acquaintance&) { it.sender.cluster.low = 9; }},
      {Verdict::foreign_cluster, [](formats::Hello& it, Acquaintance&) { it.sender.cluster.high = 9; }},
      {Verdict::no_cluster, [](formats::Hello& it, Acquaintance&) { it.sender.cluster = {}; }},
      {Verdict::no_cluster, [](formats::Hello&, Acquaintance& here) { here.self.cluster = {}; }},
      {Verdict::feature_level,
       [](formats::Hello&, Acquaintance& here) { here.feature_level = formats::known_feature_level() + 1; }},
      {Verdict::removed, [](formats::Hello&, Acquaintance& here) { here.incarnation = {}, here.removed = removed; }},
      {Verdict::wanted_anew,
       [](formats::Hello&, Acquaintance& here) {
         here.incarnation = {}, here.removed = removed, here.is_wanted = true;
       }},
      {Verdict::incarnation,
       [](formats::Hello& it, Acquaintance& here) { it.sender.incarnation.high = 9, here.is_here = true; }},
      {Verdict::incarnation,
       [](formats::Hello& it, Acquaintance& here) { it.sender.incarnation.low = 9, here.is_here = true; }},
      {Verdict::outdated, [](formats::Hello& it, Acquaintance&) { it.sender.start = 7; }},
      {Verdict::welcome, [](formats::Hello& it, Acquaintance&) { it.sender.start = 9; }},
  };
  for (std::size_t i = 0; i < cases.size(); ++i) {
    formats::Hello greeting = hello;
    Acquaintance here = known;
    cases[i].spoil(greeting, here);
    EXPECT_EQ(judge_hello(here, greeting), cases[i].verdict) << "hello " << i;
    const formats::HelloAnswer answered{
        .versions = greeting.versions, .feature_level = greeting.feature_level, .sender = greeting.sender};
    EXPECT_EQ(judge_answer(here, answered, NodeId{2}, Lane::bulk), cases[i].verdict) << "answer " << i;
  }
}

// who was down while others were replaced learns of it from them, and from nobody else.
TEST(peer_admission, lets_members_in_that_this_server_has_not_heard_of) {
  Acquaintance behind = known;
  behind.incarnation = {.high = 99, .low = 99};
  EXPECT_EQ(judge_hello(behind, hello), Verdict::welcome);
  behind.incarnation = {};
  EXPECT_EQ(judge_hello(behind, hello), Verdict::welcome);
  const paxos::Seats another = {{.id = NodeId{3}, .incarnation = other.incarnation}};
  behind.removed = another;
  EXPECT_EQ(judge_hello(behind, hello), Verdict::welcome);
}

// Nothing that could complete a quorum, or needs an account with this server.
TEST(peer_admission, listens_to_guests_only_where_nothing_counts_on_them) {
  std::string heard;
  for (const formats::PeerMessage& message : formats::testing::MessageMaker(1).members()) {
    heard +=
        may_come_from_guest(message) ? std::to_string(static_cast<int>(formats::frame_type_of(message))) + " " : "";
  }
  EXPECT_EQ(heard, "16 18 20 22 24 25 27 28 29 30 50 37 ");
}

TEST(peer_admission, tells_who_was_meant) {
  formats::Hello misled = hello;
  misled.receiver = NodeId{3};
  EXPECT_EQ(judge_hello(known, misled), Verdict::wrong_receiver);
  EXPECT_EQ(judge_answer(known, answer, NodeId{3}, Lane::control), Verdict::wrong_receiver);
}

TEST(peer_admission, believes_a_refusal) {
  formats::HelloAnswer refusal = answer;
  refusal.verdict = Verdict::busy;
  EXPECT_EQ(judge_answer(known, refusal, NodeId{2}, Lane::control), Verdict::busy);
}

// who founds has to hear everybody, whatever cluster and incarnation he has.
TEST(peer_admission, lets_everybody_talk_about_founding) {
  formats::Hello stranger = hello;
  stranger.lane = Lane::founding;
  stranger.sender.cluster = {};
  stranger.sender.incarnation = {.high = 77, .low = 77};
  EXPECT_EQ(judge_hello(known, stranger), Verdict::welcome);
  stranger.receiver = NodeId{3};
  EXPECT_EQ(judge_hello(known, stranger), Verdict::wrong_receiver);
}

}  // namespace
}  // namespace quorate::node::admission
