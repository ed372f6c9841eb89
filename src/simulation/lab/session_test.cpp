// Tests the interface that the playground uses: stepping, inspecting, injecting faults, replaying and saving.

#include "simulation/lab/framework/session.hpp"

#include <gtest/gtest.h>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "simulation/lab/protocols.hpp"

namespace quorate::lab {
namespace {

constexpr std::string_view three_raft_servers = "protocol raft\nservers 3\nrun 1s\nwrite leader a\nrun 1s\n";

std::unique_ptr<Session> open_session(std::string_view text, Listeners listeners = {}) {
  Scenario scenario = parse_scenario(text).value();
  const Protocol& protocol = *find_protocol(scenario.protocol).value();
  return Session::open(protocol, std::move(scenario), std::move(listeners)).value();
}

// Returns the snapshot without `step` and `finished`, which may differ when a saved scenario is replayed.
std::string world_of(const Session& session) {
  const Fields snapshot = session.snapshot();
  std::string world;
  for (const Fields::Field& field : snapshot.all()) {
    world += field.key == "step" || field.key == "finished" ? "" : field.json + "\n";
  }
  return world;
}

void expect_saved_run_is_equal(const Session& session) {
  const auto replay = open_session(session.save());
  ASSERT_TRUE(replay->finish());
  EXPECT_EQ(replay->failures(), std::vector<std::string>());
  EXPECT_EQ(world_of(*replay), world_of(session)) << session.save();
}

TEST(LabSession, single_steps_reach_the_state_of_a_whole_run) {
  const auto whole = open_session(three_raft_servers);
  ASSERT_TRUE(whole->finish());
  const auto stepped = open_session(three_raft_servers);
  std::uint64_t steps = 0;
  while (stepped->step(seconds(2)).value()) {
    ASSERT_EQ(stepped->position(), ++steps);
  }
  EXPECT_EQ(steps, whole->position());
  EXPECT_EQ(world_of(*stepped), world_of(*whole));
  EXPECT_EQ(stepped->state(1).find("values"), ",a");
}

TEST(LabSession, a_message_in_flight_can_be_inspected_and_dropped) {
  const auto session = open_session(three_raft_servers);
  while (session->counters().messages == 0) {
    ASSERT_TRUE(session->step().value());
  }
  EXPECT_TRUE(session->snapshot().json().contains(R"("messages":[{"id":1,)"));
  EXPECT_TRUE(session->snapshot().json().contains(R"("type":"pre-vote")"));
  ASSERT_TRUE(session->act("drop message 1"));
  EXPECT_TRUE(session->snapshot().json().contains(R"("messages":[{"id":2,)"));
  EXPECT_EQ(session->counters().lost, 1U);
}

TEST(LabSession, a_crashed_leader_is_replaced) {
  const auto session = open_session(three_raft_servers);
  ASSERT_TRUE(session->finish());
  const Id first = session->simulation().cluster().leader();
  ASSERT_TRUE(session->act("crash leader"));
  EXPECT_EQ(session->state(first).find("status"), "down");
  ASSERT_TRUE(session->advance_to(seconds(5)));
  EXPECT_EQ(session->now(), seconds(5));
  const Id second = session->simulation().cluster().leader();
  ASSERT_TRUE(second != 0 && second != first);
  EXPECT_EQ(session->state(second).find("commit"), "3");
}

TEST(LabSession, a_refused_action_changes_nothing) {
  const auto session = open_session(three_raft_servers);
  ASSERT_TRUE(session->advance_to(ms(700)));
  const std::string before = session->snapshot().json() + session->save();
  for (const char* action : {"", "jump", "crash 4", "crash 1,4", "run 1s", "drop message 999", "crash 1\ncrash 2"}) {
    EXPECT_FALSE(session->act(action)) << action;
    EXPECT_EQ(session->snapshot().json() + session->save(), before) << action;
  }
}

void take_session_steps(Session& session, int count) {
  for (int taken = 0; taken < count; ++taken) {
    ASSERT_TRUE(session.step());
  }
}

TEST(LabSession, the_same_actions_give_the_same_state_and_trace) {
  const auto play = [] {
    std::string trace;
    Listeners listeners;
    listeners.trace = [&trace](std::string_view line) { trace += line; };
    const auto session = open_session(three_raft_servers, listeners);
    EXPECT_TRUE(session->advance_to(ms(1200)));
    EXPECT_TRUE(session->act("crash 2"));
    take_session_steps(*session, 50);
    EXPECT_EQ(session->state(2).find("status"), "down");
    return trace + session->snapshot().json();
  };
  EXPECT_EQ(play(), play());
}

TEST(LabSession, a_misspelt_message_type_is_an_error) {
  for (const std::string line :
       {"hold 1 2 apend", "cut 1 > 2 apend", "drop 1 2 apend", "deliver 1 2 apend", "expect messages.apend=0"}) {
    const auto result = open_session("protocol raft\n" + line + "\n")->finish();
    ASSERT_FALSE(result) << line;
    EXPECT_TRUE(result.error().message.contains("no message type 'apend'; there are: ")) << result.error().message;
  }
}

TEST(LabSession, only_a_counter_of_the_protocol_is_zero_before_it_is_counted) {
  const auto session = open_session("protocol gossip\nexpect deaths=0 messages.ping-req=0\nexpect deths=0\n");
  ASSERT_TRUE(session->finish());
  ASSERT_EQ(session->failures().size(), 1U);
  EXPECT_TRUE(session->failures()[0].contains("the run has no deths")) << session->failures()[0];
}

TEST(LabSession, a_story_calls_every_server_by_name_and_json_by_number) {
  Listeners listeners;
  listeners.wants_story = true;
  listeners.wants_messages = true;
  const auto session = open_session(
      "protocol raft\nservers 3\ncampaign 2\nrun 100ms\nwrite 2 a\nrun 100ms\nshow\ncut 1 2,3\ncrash 1,3\n", listeners);
  ASSERT_TRUE(session->finish());
  std::string story;
  for (const StoryLine& line : session->story()) {
    story += line.text + "\n";
  }
  for (const char* text : {"S1 votes for S2 in term 1.", "At S2, the write of a succeeds.", "S2 -> S1: append",
                           "vote=S2", "between S1 and S2,S3", "S1,S3 crash."}) {
    EXPECT_TRUE(story.contains(text)) << text << " is not in\n" << story;
  }
  EXPECT_TRUE(session->snapshot().json().contains(R"("id":1,"name":"1")"));
  EXPECT_TRUE(session->snapshot().json().contains(R"("vote":2)"));
}

TEST(LabSession, a_scenario_may_give_a_server_by_name_or_by_number) {
  const auto raft = open_session(
      "protocol raft\nservers 3\ncampaign S2\nrun 100ms\nexpect S1-S3 vote=S2 vote=2 vote!=S1\n"
      "expect story 1 votes for 2 in term 1\nexpect story S1 votes for S2\nexpect 1 vote=S3\nexpect story in term "
      "S1\n");
  ASSERT_TRUE(raft->finish());
  ASSERT_EQ(raft->failures().size(), 2U);
  EXPECT_TRUE(raft->failures()[0].ends_with("S1 has vote=S2")) << raft->failures()[0];

  const auto paxos = open_session("protocol paxos\nwrite A1 x\nrun 1s\nexpect S1 chosen=x\nexpect story asks A1 to\n");
  ASSERT_TRUE(paxos->finish());
  EXPECT_TRUE(paxos->failures().empty());
  EXPECT_TRUE(paxos->snapshot().json().contains(R"("name":"A1")"));
}

TEST(LabSession, a_saved_run_of_any_protocol_replays_to_the_same_state) {
  for (const Protocol& protocol : protocols()) {
    SCOPED_TRACE(protocol.name);
    const auto session = open_session("protocol " + protocol.name + "\nseed 5\nworkload 50ms\nrun 10s\n");
    ASSERT_TRUE(session->advance_to(ms(400)));
    ASSERT_TRUE(session->act("loss 0.1"));
    take_session_steps(*session, 7);
    ASSERT_TRUE(session->act("crash 2"));
    expect_saved_run_is_equal(*session);
    ASSERT_TRUE(session->advance_to(session->now() + ms(200)));
    ASSERT_TRUE(session->act("restart 2"));
    take_session_steps(*session, 11);
    expect_saved_run_is_equal(*session);
  }
}

}  // namespace
}  // namespace quorate::lab
