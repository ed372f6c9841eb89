#include "simulation/sim/bootstrap/decree_judge.hpp"

#include <gtest/gtest.h>
#include <string>

namespace quorate::sim {
namespace {

constexpr NodeId one{1};
constexpr NodeId two{2};

// Three founders who all run by the rules, until one of them says something more.
class Founders : public ::testing::Test {
 protected:
  Founders() {
    world.watch([this](const paxos::FoundingEvent& event) { judge.see(event); });
    for (const NodeId id : world.ids()) {
      world.start(id);
    }
    while (world.disk(two).decree.promised == paxos::Ballot{}) {
      world.calm_event();
    }
  }

  std::string hear(const paxos::Message& message) {
    const paxos::FoundingMessage said{
        .sender = world.incarnation(one),
        .content = paxos::Deliberation{.seats = world.disk(two).enrolled, .message = message}};
    judge.see({.kind = paxos::FoundingEvent::Kind::send, .server = one, .other = two, .message = &said});
    return judge.violation() ? judge.violation()->invariant : "nothing";
  }

  paxos::FoundingWorld world{3};
  DecreeJudge judge{world};
  paxos::Ballot unknown{.counter = 9, .proposer = two};
};

TEST_F(Founders, who_decide_by_the_rules_are_right) {
  EXPECT_TRUE(world.heal(20'000'000));
  EXPECT_FALSE(judge.violation());
}

TEST_F(Founders, who_propose_what_nobody_has_promised_to_take_are_found_out) {  // L-104
  EXPECT_EQ(hear(paxos::Accept{.proposal = {.ballot = unknown, .value = Blob::copy("a")}}), "L-104");
}

TEST_F(Founders, who_take_a_value_for_chosen_too_early_are_found_out) {  // L-105
  EXPECT_EQ(hear(paxos::Chosen{.value = Blob::copy("a")}), "L-105");
}

TEST_F(Founders, who_answer_a_question_of_another_founding_are_found_out) {  // L-106
  EXPECT_EQ(hear(paxos::Prepare{.ballot = unknown}), "nothing");
  EXPECT_EQ(hear(paxos::Promise{.ballot = unknown, .accepted = {}}), "nothing");
  EXPECT_EQ(hear(paxos::Accepted{.ballot = unknown}), "L-106");
}

}  // namespace
}  // namespace quorate::sim
