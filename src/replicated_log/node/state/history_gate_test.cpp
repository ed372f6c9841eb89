#include "replicated_log/node/state/history_gate.hpp"

#include <gtest/gtest.h>

#include "replicated_log/node/state/lineage.hpp"

namespace quorate::node {
namespace {

// Server 1 of three. It has committed two entries of term 1, and is connected to the others.
class Gate : public ::testing::Test {
 protected:
  static raft::LogId at(std::uint64_t term, std::uint64_t index) { return {.term = Term{term}, .index = Index{index}}; }

  void SetUp() override {
    disk.configuration.members = {{.id = NodeId{1}}, {.id = NodeId{2}}, {.id = NodeId{3}}};
    disk.commit_hint = Index{2};
    disk.entries.resize(2);
    for (std::uint64_t index = 1; index <= 2; ++index) {
      raft::Entry& entry = disk.entries[index - 1];
      entry.term = Term{1};
      entry.index = Index{index};
      entry.kind = index == 1 ? raft::EntryKind::noop : raft::EntryKind::command;
      entry.command = Blob::copy("x");
    }
    start();
  }

  void start(const formats::Lineage& stored = {}) {
    core = std::make_unique<raft::Core>(config, disk, Blob::copy("n"), Prng(1));
    gate = std::make_unique<HistoryGate>(*core, stored);
    gate->connected(NodeId{2});
    gate->connected(NodeId{3});
    (void)gate->tick(now, false);
    std::vector<formats::PeerEnvelope> sent;
    gate->take_output(sent);
    same = std::get<formats::Standing>(sent.at(0).message);
    same.is_led = same.is_in_doubt = false;
  }

  // Lets the peers answer for so many tenths of a second. Returns whether the server has to stop.
  bool run(int tenths) {
    bool stops = false;
    for (int step = 0; step < tenths; ++step) {
      now = after_ms(now, 100);
      core->tick(now);
      stops = gate->tick(now, false).has_value() || stops;
      for (auto& [id, standing] : answers) {
        standing.sequence = static_cast<std::uint64_t>(raw(now));
        gate->on_standing(NodeId{id}, standing);
      }
    }
    return stops;
  }

  bool admits(raft::Message content) {
    formats::PeerMessage message(std::move(content));
    return gate->admits(NodeId{2}, message);
  }

  [[nodiscard]] formats::Standing leader_from(std::uint64_t first) const {
    formats::Standing standing = same;
    standing.lineage = lineage_through(same.lineage, Index{first - 1});
    standing.lineage.push_back({.term = Term{2}, .first = Index{first}, .last = Index{first}, .noop = 7});
    standing.term = Term{2};
    standing.commit = at(1, 1);
    standing.last = at(2, first);
    standing.leads = true;
    return standing;
  }

  raft::Config config{.self = NodeId{1}};
  raft::Recovered disk;
  std::unique_ptr<raft::Core> core;
  std::unique_ptr<HistoryGate> gate;
  formats::Standing same;  // That of a peer with the same log.
  std::map<std::uint64_t, formats::Standing> answers;
  MonoTime now{};
};

TEST_F(Gate, a_leader_is_heard_only_after_its_standing_of_that_term) {
  answers[2] = same;
  run(1);
  EXPECT_FALSE(admits(raft::Heartbeat{.term = Term{2}}));
  answers[2] = leader_from(3);
  EXPECT_FALSE(run(50));
  EXPECT_EQ(gate->take_held(NodeId{2}).size(), 1U);
  EXPECT_TRUE(admits(raft::Heartbeat{.term = Term{2}}));
}

TEST_F(Gate, held_messages_end_with_their_process) {
  gate->note_sender(NodeId{2}, 1, false);
  EXPECT_FALSE(admits(raft::HeartbeatReply{.term = Term{1}}));
  gate->note_sender(NodeId{2}, 2, false);
  EXPECT_TRUE(gate->take_held(NodeId{2}).empty());
}

TEST_F(Gate, a_leader_without_a_committed_entry_stops_this_server) {
  answers[2] = leader_from(2);
  EXPECT_FALSE(run(10));
  EXPECT_FALSE(admits(raft::Heartbeat{.term = Term{2}}));
  EXPECT_TRUE(run(15));
}

TEST_F(Gate, a_second_use_of_a_term_is_noticed_after_a_compaction) {
  const std::string file = formats::encode_lineage(gate->lineage_at(at(1, 2)), 5);
  EXPECT_TRUE(formats::decode_lineage(file, 6).empty());
  EXPECT_TRUE(formats::decode_lineage(file.substr(1), 5).empty());
  disk.entries.clear();
  disk.snapshot = at(1, 2);
  start(formats::decode_lineage(file, 5));
  for (const auto identity : {&formats::Leadership::noop, &formats::Leadership::opening}) {
    answers[2] = same;
    run(1);
    EXPECT_TRUE(admits(raft::Heartbeat{.term = Term{1}}));
    answers[2].lineage.front().*identity += 2;
    run(1);
    EXPECT_FALSE(admits(raft::Heartbeat{.term = Term{1}}));
  }
}

TEST_F(Gate, a_candidate_that_would_erase_a_commit_is_ignored) {
  disk.hard_state.term = Term{5};
  start();
  answers[2] = leader_from(2);
  EXPECT_FALSE(run(30)) << "an old leader's tail is no fork";
  EXPECT_FALSE(admits(raft::VoteRequest{.term = Term{6}, .last = at(2, 2)}));
}

TEST_F(Gate, a_voter_that_answers_is_not_outvoted) {
  answers[2] = same;
  run(8);
  EXPECT_EQ(core->vote_floor(), raft::unbounded) << "server 3 is connected, and has not answered";
  answers[3] = same;
  answers[3].commit = at(1, 5);
  answers[3].last = at(1, 6);
  run(80);
  EXPECT_EQ(core->vote_floor(), at(1, 6));
  run(200);
  EXPECT_EQ(core->vote_floor(), at(1, 5));
  EXPECT_EQ(core->role(), raft::Role::follower);
  answers[3].may_lead = false;
  run(1);
  EXPECT_EQ(gate->roll_call().holder, NodeId{3});
  answers.erase(3);
  run(60);
  EXPECT_EQ(core->vote_floor(), at(1, 5)) << "its silence does not undo the commit (R-148)";
  EXPECT_EQ(core->role(), raft::Role::follower);
}

TEST_F(Gate, the_uncommitted_entries_of_a_voter_count_only_while_it_answers) {
  answers = {{2, same}, {3, same}};
  answers[3].last = at(1, 6);
  run(10);
  EXPECT_EQ(core->vote_floor(), at(1, 6));
  answers.erase(3);
  run(60);
  EXPECT_EQ(gate->roll_call().holder, NodeId{});
  EXPECT_EQ(core->role(), raft::Role::candidate);
}

TEST_F(Gate, a_longer_log_that_cannot_win_goes_first_for_a_limited_time) {
  answers = {{2, same}, {3, same}};
  answers[3].last = at(1, 3);
  answers[3].voters.push_back({.voters = {NodeId{3}, NodeId{4}, NodeId{5}}});
  run(80);
  EXPECT_EQ(core->vote_floor(), at(1, 3));
  run(20);
  EXPECT_EQ(core->vote_floor(), at(1, 2)) << "servers 4 and 5 are away, but the other two can drop that configuration";
}

TEST_F(Gate, a_voter_that_comes_and_goes_does_not_renew_its_wait) {
  formats::Standing ahead = same;
  ahead.last = at(1, 3);
  ahead.voters = {{.voters = {NodeId{1}, NodeId{2}, NodeId{4}}}};
  for (const raft::LogId floor : {at(1, 3), at(1, 3), at(1, 2)}) {
    answers = {{2, same}, {3, same}};
    gate->disconnected(NodeId{4});
    run(5);
    answers[4] = ahead;
    gate->connected(NodeId{4});
    run(40);
    EXPECT_EQ(core->vote_floor(), floor);
  }
}

// Server 4 is an observer, which is not connected at first.
class GateWithObserver : public Gate {
 protected:
  void start_with(std::size_t voters) {
    disk.configuration.members.resize(voters);
    disk.configuration.members.push_back({.id = NodeId{4}, .incarnation_high = 4, .role = raft::MemberRole::learner});
    disk.awaits_vote_floor = true;
    start();
    observer = same;
    observer.may_lead = false;
    for (std::uint64_t id = 2; id <= voters; ++id) {
      answers[id] = same;
    }
  }

  formats::Standing observer;
};

TEST_F(GateWithObserver, its_committed_position_is_not_outvoted) {
  start_with(3);
  observer.commit = observer.last = at(1, 5);
  answers[4] = observer;
  run(300);
  EXPECT_EQ(core->vote_floor(), at(1, 5));
  EXPECT_EQ(core->role(), raft::Role::follower);
  EXPECT_EQ(gate->roll_call().holder, NodeId{4});
  answers[3].last = at(1, 5);
  run(1);
  EXPECT_EQ(gate->roll_call().holder, NodeId{}) << "server 3 can be elected";
}

TEST_F(GateWithObserver, its_committed_position_outlasts_its_silence) {
  start_with(3);
  observer.commit = observer.last = at(1, 5);
  answers[4] = observer;
  run(10);
  EXPECT_FALSE(gate->roll_call().is_holder_silent);
  answers.erase(4);
  gate->disconnected(NodeId{4});
  run(300);
  EXPECT_EQ(core->vote_floor(), at(1, 5));
  EXPECT_EQ(core->role(), raft::Role::follower);
  EXPECT_EQ(gate->roll_call().holder, NodeId{4});
  EXPECT_TRUE(gate->roll_call().is_holder_silent);
  answers[3].last = at(1, 5);
  run(1);
  EXPECT_EQ(gate->roll_call().holder, NodeId{}) << "server 3 can be elected";
  (void)gate->tick(now, true);
  EXPECT_EQ(core->vote_floor(), raft::LogId{}) << "this server has caught up";
}

TEST_F(GateWithObserver, one_that_joined_in_the_lost_entries_is_heard_too) {
  start_with(3);
  observer.commit = observer.last = at(1, 5);
  answers[5] = observer;
  run(30);
  EXPECT_EQ(gate->roll_call().holder, NodeId{5});
}

TEST_F(GateWithObserver, its_uncommitted_entries_delay_nothing) {
  start_with(3);
  observer.last = at(1, 5);
  answers[4] = observer;
  run(1);
  EXPECT_EQ(core->vote_floor(), at(1, 2));
}

TEST_F(GateWithObserver, a_dead_or_slow_one_is_awaited_as_long_as_a_voter) {
  start_with(3);
  run(4);
  EXPECT_EQ(core->vote_floor(), raft::unbounded);
  run(1);
  EXPECT_EQ(core->vote_floor(), at(1, 2));
  gate->connected(NodeId{4});
  run(9);
  EXPECT_EQ(core->vote_floor(), raft::unbounded);
  run(1);
  EXPECT_EQ(core->vote_floor(), at(1, 2));
  gate->disconnected(NodeId{4});
  gate->connected(NodeId{4});
  run(1);
  EXPECT_EQ(core->vote_floor(), at(1, 2)) << "a new connection does not renew the wait";
}

TEST_F(GateWithObserver, a_server_that_has_caught_up_never_waits_for_it) {
  start_with(3);
  gate->connected(NodeId{4});
  (void)gate->tick(now, true);
  run(1);
  EXPECT_EQ(core->vote_floor(), raft::LogId{});
}

TEST_F(GateWithObserver, a_sole_voter_hears_it_first) {
  start_with(1);
  observer.commit = observer.last = at(1, 5);
  answers[4] = observer;
  run(300);
  EXPECT_EQ(core->role(), raft::Role::follower);
  EXPECT_EQ(gate->roll_call().holder, NodeId{4});
}

TEST_F(GateWithObserver, a_sole_voter_leads_as_soon_as_it_has_the_answer) {
  start_with(1);
  answers[4] = observer;
  run(2);
  EXPECT_EQ(core->role(), raft::Role::leader);
}

TEST_F(Gate, a_superseded_directory_does_not_vote) {
  answers = {{2, same}, {3, same}};
  gate->note_superseded();
  run(300);
  EXPECT_EQ(core->vote_floor(), raft::unbounded);
}

TEST_F(Gate, a_peer_whose_connection_has_ended_unreported_is_forgotten) {
  answers[2] = same;
  run(1);
  answers.clear();
  gate->check_connections([](NodeId id) { return id != NodeId{2}; });
  run(30);
  EXPECT_TRUE(gate->may_be_in_doubt(NodeId{2}));
}

TEST_F(Gate, a_peer_counts_as_in_doubt_until_it_says_otherwise) {  // F-706
  EXPECT_TRUE(gate->may_be_in_doubt(NodeId{2}));
  answers = {{2, same}, {3, same}};
  answers[3].is_in_doubt = true;
  run(1);
  EXPECT_FALSE(gate->may_be_in_doubt(NodeId{2}));
  EXPECT_TRUE(gate->may_be_in_doubt(NodeId{3}));
}

TEST_F(Gate, a_copy_waits_for_every_voter_that_may_know_more) {
  disk.may_lack_last = disk.is_copy = true;
  start();
  answers[2] = same;
  run(300);
  EXPECT_EQ(core->vote_floor(), raft::unbounded);
  EXPECT_EQ(gate->roll_call().awaited, std::vector{NodeId{3}});
  answers[3] = same;
  answers[3].last = at(1, 6);
  run(300);
  EXPECT_EQ(core->vote_floor(), at(1, 6));
  answers[3].is_led = true;
  run(1);
  EXPECT_EQ(core->vote_floor(), raft::unbounded);
  answers[3].is_led = false;
  answers[3].voters = {{.voters = {NodeId{1}, NodeId{2}, NodeId{3}, NodeId{4}, NodeId{5}}}};
  run(1);
  EXPECT_EQ(gate->roll_call().awaited, (std::vector{NodeId{4}, NodeId{5}}));
}

TEST_F(Gate, a_lease_ends_with_the_shortest_timeout) {
  config.has_leases = true;
  config.has_pre_vote = false;
  start();
  answers = {{2, same}, {3, same}};
  answers[2].election_us = 300'000;
  run(9);
  EXPECT_EQ(core->vote_floor(), raft::unbounded);
  run(12);
  raft::Output output;
  const auto flush = [&] {
    core->take_output(output);
    core->persisted(output.token.value_or(raft::PersistToken{}));
  };
  flush();
  const std::uint64_t campaign = std::get<raft::Candidate>(core->role_state()).campaign;
  ASSERT_TRUE(core->step(NodeId{2}, raft::VoteReply{.term = core->term(), .campaign = campaign, .is_granted = true}));
  flush();
  ASSERT_TRUE(core->step(NodeId{2},
                         raft::AppendReply{.term = core->term(), .is_accepted = true, .match = Index{3}, .hint = {}}));
  run(1);
  core->take_output(output);
  ASSERT_TRUE(core->step(NodeId{2}, raft::HeartbeatReply{.term = core->term(), .round = 1}));
  EXPECT_TRUE(core->holds_lease(after_ms(now, 100)));
  EXPECT_FALSE(core->holds_lease(after_ms(now, 300)));

  const auto holds_long_lease_after = [&](int tenths) {
    for (int step = 0; step < tenths; ++step) {
      run(1);
      core->take_output(output);
      for (const auto& [to, message] : output.send) {
        if (const auto* const beat = std::get_if<raft::Heartbeat>(&message)) {
          (void)core->step(to, raft::HeartbeatReply{.term = beat->term, .round = beat->round});
        }
      }
    }
    EXPECT_TRUE(core->holds_lease(now));
    return core->holds_lease(after_ms(now, 500));
  };
  answers[2] = same;  // The mistyped timeout is corrected.
  EXPECT_FALSE(holds_long_lease_after(5)) << "the former process may have confirmed this lease";
  EXPECT_TRUE(holds_long_lease_after(20));
}

}  // namespace

}  // namespace quorate::node
