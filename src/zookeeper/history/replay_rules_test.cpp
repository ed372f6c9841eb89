// H-313.

#include "zookeeper/history/replay_rules.hpp"

#include <gtest/gtest.h>

#include "zookeeper/history/testing/recorded.hpp"

namespace quorate::history {
namespace {

StoredReplayRules rules_of_start(std::uint64_t start, ReplayRules rules = {}) {
  return {.incarnation = 1, .start = start, .rules = std::move(rules)};
}

TEST(ReplayGuard, a_restart_with_the_same_settings_records_everything) {
  const ReplayRules settings{.excluded = {"/vault"}};
  // In a cluster, start counters follow the clock.
  ReplayGuard guard({.present = rules_of_start(90'000, settings),
                     .earlier = rules_of_start(1000, settings),
                     .last_run = 1000,
                     .log_end = 9});
  EXPECT_EQ(guard.rules(), settings);
  guard.catch_up(10);
  EXPECT_EQ(guard.rules(), settings);
}

TEST(ReplayGuard, stricter_settings_hold_until_a_start_has_caught_up) {
  const ReplayRules strict{.is_off = true, .excluded = {"/vault"}};
  const ReplayGuard crashes({.present = rules_of_start(2), .earlier = rules_of_start(1, strict)});
  ReplayGuard guard({.present = rules_of_start(3), .earlier = crashes.stored(), .log_end = 12});
  EXPECT_EQ(guard.rules(), strict);
  guard.catch_up(10);
  EXPECT_EQ(guard.rules(), ReplayRules{.floor = 12});
  EXPECT_EQ(ReplayGuard({.present = rules_of_start(4), .earlier = guard.stored()}).rules(), ReplayRules{.floor = 12});
}

TEST(ReplayGuard, a_start_that_left_no_rules_is_trusted_only_with_evidence) {
  EXPECT_TRUE(ReplayGuard({.present = rules_of_start(1), .earlier = {}}).rules().is_off);
  EXPECT_TRUE(ReplayGuard({.present = rules_of_start(3), .earlier = rules_of_start(1), .last_run = 2}).rules().is_off);
  const std::vector<std::string> vault{"/vault"};
  EXPECT_EQ(ReplayGuard({.present = rules_of_start(5), .earlier = {}, .last_exclusions = vault}).rules(),
            ReplayRules{.excluded = vault});
}

TEST(ReplayGuard, the_recorder_leaves_out_what_the_rules_forbid) {
  Recorder recorder({}, Zxid{}, WallTime{}, std::nullopt);
  recorder.follow({.floor = 1, .excluded = {"/vault"}});
  testing::record_set(recorder, 1, "/a", "secret");
  testing::record_set(recorder, 2, "/vault", "secret");
  recorder.follow({.floor = 2});
  testing::record_set(recorder, 3, "/vault", "public");
  EXPECT_EQ(recorder.find(testing::all_from(1)).state, zk::ChangePage::State::not_kept);
  EXPECT_TRUE(recorder.find(testing::all_from(2)).is_incomplete);
  EXPECT_FALSE(recorder.find(testing::all_from(3)).is_incomplete);
  EXPECT_EQ(recorder.find(testing::all_from(2)).changes.size(), 1U);
}

}  // namespace
}  // namespace quorate::history
