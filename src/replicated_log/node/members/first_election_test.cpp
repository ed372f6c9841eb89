#include "replicated_log/node/members/first_election.hpp"

#include <gtest/gtest.h>
#include <utility>

#include "replicated_log/formats/entry/configuration.hpp"
#include "support/base/prng.hpp"

namespace quorate::node {
namespace {

// Server 3 of three has just started, and goes first because all logs are equal.
class FirstInOrder : public ::testing::Test {
 protected:
  static raft::Core started() {
    raft::Recovered recovered;
    recovered.configuration.members = {{.id = NodeId{1}}, {.id = NodeId{2}}, {.id = NodeId{3}}};
    raft::Core core({.self = NodeId{3}, .codec = formats::configuration_codec()}, std::move(recovered), Blob(),
                    Prng(7));
    core.tick(now);
    return core;
  }
  bool is_due() {
    return election_.is_due(now, [this](NodeId) { return &answer_; }, {});
  }

  static constexpr MonoTime now{1};
  raft::Core core_ = started();
  FirstElection election_{core_};
  formats::Standing answer_{.may_lead = true};
};

TEST_F(FirstInOrder, campaigns_although_a_rival_has_asked_for_pre_votes) {
  election_.note_rival({.term = Term{1}, .last = {}, .is_pre = true});
  EXPECT_TRUE(is_due());
}

TEST_F(FirstInOrder, does_not_disturb_an_election_that_is_under_way) {
  election_.note_rival({.term = Term{1}, .last = {}, .is_pre = false});
  EXPECT_FALSE(is_due());
  EXPECT_FALSE(election_.deadline());
}

}  // namespace
}  // namespace quorate::node
