// Tests what the other voters' answers prove to a server that does not know where its log ended.

#include <cstdint>
#include <gtest/gtest.h>

#include "replicated_log/raft/extensions/log_repair.hpp"

namespace quorate::raft {
namespace {

// Server 1 has entries 1 to 5 left. The four others are intact, and all but server 3 have the same entries. The test
// needs five voters. With three, servers 1 and 3 would be a majority, and the doubt would remain for that reason alone.
bool survey_ends_doubt(LogId last_of_third) {
  const NodeId surveyor{1};
  const LogId kept{.term = Term{1}, .index = Index{5}};
  StoredConfiguration stored;
  for (std::uint64_t number = 1; number <= 5; ++number) {
    stored.configuration.members.push_back({.id = NodeId{number}, .incarnation_high = number});
  }
  LogRepair repair{Timing{}};
  repair.begin({.ceiling = {.term = Term{2}, .index = Index{UINT64_MAX}}, .configuration = {}}, 1);
  EXPECT_EQ(repair.take_due(stored, surveyor, MonoTime{}).size(), 4U);
  const auto answer = [&](std::uint64_t number, LogId last) {
    repair.note(NodeId{number},
                {.term = Term{2}, .attempt = repair.attempt(), .incarnation = number, .last = last, .ceiling = last},
                stored, surveyor, MonoTime{});
  };
  for (int round = 0; round < 2; ++round) {  // Only the second round counts.
    EXPECT_FALSE(repair.is_complete(kept, Index{}, stored, surveyor));
    answer(2, kept);
    answer(3, last_of_third);
    answer(4, kept);
    answer(5, kept);
  }
  return repair.is_complete(kept, Index{}, stored, surveyor);
}

TEST(Survey, ends_the_doubt_if_no_voter_has_more) {
  EXPECT_TRUE(survey_ends_doubt({.term = Term{1}, .index = Index{5}}));
  EXPECT_TRUE(survey_ends_doubt({.term = Term{1}, .index = Index{4}}));
}

TEST(Survey, proves_nothing_while_a_voter_has_a_longer_log) {
  EXPECT_FALSE(survey_ends_doubt({.term = Term{1}, .index = Index{6}}));
  EXPECT_FALSE(survey_ends_doubt({.term = Term{2}, .index = Index{4}}));
}

}  // namespace
}  // namespace quorate::raft
