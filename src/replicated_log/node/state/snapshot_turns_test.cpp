//
#include "replicated_log/node/state/snapshot_turns.hpp"

#include <array>
#include <gtest/gtest.h>

namespace quorate::node {
namespace {

// Servers 1 to 3 are voters, and server 4 is not.
bool must_wait_among(unsigned self, std::array<formats::SnapshotPhase, 4> phases) {
  raft::Configuration configuration;
  for (unsigned id = 1; id <= phases.size(); ++id) {
    raft::Member& member = configuration.members.emplace_back();
    member.id = static_cast<NodeId>(id);
    member.role = id == 4 ? raft::MemberRole::learner : raft::MemberRole::voter;
  }
  return SnapshotTurns::is_peer_ahead(configuration, static_cast<NodeId>(self),
                                      [&phases](NodeId peer) { return phases.at(raw(peer) - 1); });
}

TEST(SnapshotTurns, voters_go_one_at_a_time_in_the_order_of_their_ids) {
  using enum formats::SnapshotPhase;
  EXPECT_TRUE(must_wait_among(1, {waiting, waiting, writing, none}));
  EXPECT_FALSE(must_wait_among(1, {waiting, waiting, none, none}));
  EXPECT_TRUE(must_wait_among(2, {waiting, waiting, none, none}));
  EXPECT_FALSE(must_wait_among(1, {none, none, none, writing}));
  EXPECT_FALSE(must_wait_among(4, {writing, none, none, none}));
}

TEST(SnapshotTurns, a_wait_ends_with_urgency_or_after_a_minute) {
  SnapshotTurns turns;
  const auto at = [](std::int64_t seconds) { return after_ms(MonoTime{}, 1000 * seconds); };
  EXPECT_FALSE(turns.may_begin(SnapshotNeed::due, true, at(100)));
  EXPECT_FALSE(turns.may_begin(SnapshotNeed::due, true, at(159)));
  EXPECT_TRUE(turns.may_begin(SnapshotNeed::due, true, at(160)));
  EXPECT_FALSE(turns.may_begin(SnapshotNeed::none, false, at(161)));
  EXPECT_FALSE(turns.may_begin(SnapshotNeed::due, true, at(162)));
  EXPECT_TRUE(turns.may_begin(SnapshotNeed::urgent, true, at(162)));
  EXPECT_TRUE(turns.may_begin(SnapshotNeed::due, false, at(162)));
}

}  // namespace
}  // namespace quorate::node
