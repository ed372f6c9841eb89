// A cluster that starts from one server's imported data (docs/internals/import.md).

#include <algorithm>
#include <cstdlib>
#include <gtest/gtest.h>
#include <string>
#include <variant>
#include <vector>

#include "replicated_log/node/members/joiners.hpp"
#include "zookeeper/replica/testing/cluster.hpp"

namespace quorate::replica::testing {
namespace {

// The configuration file lists five voters, but only server 1 votes so far. Its tree has one session, with a 4 s
// timeout and no connected client.
class FormingCluster : public ::testing::Test {
 protected:
  FormingCluster() : cluster_(5, options()) {
    for (unsigned id = 1; id <= 5; ++id) {
      listed_.push_back({.id = id, .addresses = {{"s" + std::to_string(id), 2888, 3888}}});
      if (id > 1) {
        cluster_.kill(id);
      }
    }
    cluster_.settle();
    (void)Client::with_session(cluster_.server(1), 4000);
    cluster_.kill(1);
    cluster_.machine(1).options.is_forming = true;
    cluster_.restart(1);
  }

  static ServerOptions options() {
    ServerOptions made;
    made.members = {raft::Member{.id = NodeId{1}, .incarnation_high = Server::incarnation}};
    return made;
  }
  Replica& origin() { return cluster_.replica(1); }

  // Starts server `id`, and adds it to the cluster as the leader would on receiving its join request.
  void join(unsigned id) {
    cluster_.run_until([this] { return origin().core().takes_changes(); });
    node::Joiners joiners(listed_, 1000);
    joiners.set_forming(origin().node().is_forming());
    const auto next_step = [&] {
      return joiners.next(origin().core().configuration(), [](NodeId) { return true; }, MonoTime{});
    };
    ASSERT_FALSE(next_step()) << "no learner is promoted by itself";
    joiners.asked({.id = NodeId{id}, .incarnation = {.high = Server::incarnation}}, false, MonoTime{});
    ASSERT_TRUE(origin().node().mutable_core().change_members(next_step().value_or(node::Joiners::Step{}).target));
    cluster_.restart(id);
    cluster_.run_ms(500);
  }
  Result<void> add_voters() {
    return origin().node().mutable_core().change_members_at_once(
        node::Joiners(listed_, 1000).with_listed_voters(origin().core().configuration()));
  }

  std::vector<formats::ServerLine> listed_;
  Cluster cluster_;
};

TEST_F(FormingCluster, serves_nobody_and_expires_no_session_without_a_majority) {
  join(2);
  cluster_.run_ms(8000);
  EXPECT_FALSE(add_voters());
  EXPECT_EQ(cluster_.replica(2).applied(), origin().applied());
  EXPECT_FALSE(origin().node().is_serving());
  EXPECT_FALSE(cluster_.replica(2).node().is_serving());
  join(3);
  ASSERT_TRUE(add_voters());
  cluster_.settle();
  cluster_.run_ms(3000);
  EXPECT_EQ(origin().tree().sessions().size(), 1U) << "its full timeout begins when clients are served";
  cluster_.run_until([this] { return origin().tree().sessions().size() == 0; });
}

TEST_F(FormingCluster, adopts_the_newer_term_of_a_query_for_a_read) {
  join(2);
  const Term newer{raw(origin().core().term()) + 1};
  ASSERT_TRUE(cluster_.forge(2, 1, raft::Message(raft::TermQuery{.term = newer, .attempt = 1})));
  EXPECT_EQ(origin().core().term(), newer);
}

TEST_F(FormingCluster, takes_its_time_from_a_majority_of_the_listed_voters) {
  constexpr std::int64_t downtime_ms = 60'000;
  constexpr std::int64_t error_ms = 3'600'000;
  cluster_.kill(1);
  for (unsigned id = 1; id <= 5; ++id) {
    WallTime& wall = cluster_.machine(id).options.wall;
    wall = WallTime{raw(wall) + downtime_ms + (id == 1 ? error_ms : 0)};
  }
  cluster_.restart(1);
  join(2);
  join(3);
  ASSERT_TRUE(add_voters());
  cluster_.settle();
  cluster_.run_ms(2500);
  Client::with_session(cluster_.server(1)).create("/a");
  const WallTime created = origin().tree().find("/a").value().stat.ctime;
  EXPECT_LT(std::abs(raw(created) - raw(cluster_.server(3).wall)), node::clock_tolerance_ms);
}

TEST_F(FormingCluster, takes_no_forwarded_write) {
  join(2);
  const formats::StreamId stream{
      .server = NodeId{2}, .incarnation = Server::incarnation, .start = cluster_.machine(2).options.start};
  std::string bytes;
  wire::encode_command(
      bytes, {.kind = wire::CommandKind::abandoned, .stream = stream, .number = 1, .credentials = {}, .request = {}});
  const Index last = origin().core().log().last().index;
  ASSERT_TRUE(cluster_.forge(
      2, 1,
      formats::StreamWrites{
          .term = origin().core().term(), .stream = stream, .first = 1, .commands = {Blob::copy(bytes)}}));
  cluster_.run_ms(100);
  EXPECT_EQ(origin().core().log().last().index, last);
}

TEST_F(FormingCluster, refuses_a_read_only_once_its_term_is_durable) {
  join(2);
  Server& server = cluster_.server(1);
  const auto is_refusal = [](const formats::PeerEnvelope& envelope) {
    const auto* message = std::get_if<raft::Message>(&envelope.message);
    return message != nullptr && std::holds_alternative<raft::ReadReply>(*message);
  };
  server.sent.clear();
  server.set_disk_slow(true);
  const Term term = origin().core().term();
  ASSERT_TRUE(cluster_.forge(2, 1, raft::Message(raft::ReadReply{.term = Term{raw(term) + 1}})));
  ASSERT_TRUE(cluster_.forge(2, 1, raft::Message(raft::ReadRequest{.term = term, .attempt = 1})));
  server.turn();
  EXPECT_EQ(std::ranges::count_if(server.sent, is_refusal), 0);
  server.finish_disk();
  server.turn();
  EXPECT_EQ(std::ranges::count_if(server.sent, is_refusal), 1);
}

TEST_F(FormingCluster, commits_only_with_a_majority_of_the_listed_voters) {
  join(2);
  join(3);
  ASSERT_TRUE(add_voters());
  cluster_.settle();
  cluster_.run_until([this] { return origin().node().clock().knows_time(); });
  Client client = Client::with_session(cluster_.server(1), 30000);
  cluster_.cut(3);
  client.send(request_frame(1, wire::Opcode::create, create_body("/a")));
  cluster_.run_ms(300);
  EXPECT_FALSE(origin().tree().find("/a")) << "two of five servers have it";
  cluster_.heal();
  cluster_.run_until([this] { return origin().tree().find("/a").has_value(); });
  join(4);
  join(5);
  cluster_.kill(1);
  cluster_.kill(2);
  cluster_.settle();
  EXPECT_EQ(Client::with_session(cluster_.server(5)).call(wire::Opcode::create, create_body("/b")).error, 0);
}

}  // namespace
}  // namespace quorate::replica::testing
