#include "replicated_log/node/state/state_digests.hpp"

#include <gtest/gtest.h>
#include <utility>
#include <vector>

namespace quorate::node {
namespace {

using Verdict = StateDigests::Verdict;

raft::Electorate voters(const std::vector<unsigned>& ids) {
  raft::Configuration configuration;
  for (const unsigned id : ids) {
    configuration.members.push_back(raft::Member{.id = NodeId{id}});
  }
  return raft::Electorate(configuration);
}

// What server 1 finds when these servers have these digests.
Verdict find(const std::vector<std::pair<unsigned, std::uint64_t>>& heard,
             const std::vector<unsigned>& members = {1, 2, 3}) {
  StateDigests digests(NodeId{1});
  const Index index{StateDigests::interval};
  for (const auto& [server, digest] : heard) {
    digests.note(NodeId{server}, formats::StateDigest{.index = index, .digest = digest});
  }
  return digests.judge(index, voters(members));
}

TEST(StateDigests, the_majority_decides) {
  EXPECT_EQ(find({{1, 5}}), Verdict::open);
  EXPECT_EQ(find({{2, 5}, {3, 5}}), Verdict::open);  // Not there yet.
  EXPECT_EQ(find({{1, 5}, {2, 5}}), Verdict::agrees);
  EXPECT_EQ(find({{1, 5}, {2, 6}}), Verdict::open);
  EXPECT_EQ(find({{1, 5}, {2, 6}, {3, 6}}), Verdict::diverged);
  EXPECT_EQ(find({{1, 5}, {2, 6}, {3, 7}}), Verdict::disputed);
  EXPECT_EQ(find({{1, 5}, {2, 6}}, {1, 2}), Verdict::disputed);
  EXPECT_EQ(find({{1, 5}}, std::vector<unsigned>{}), Verdict::open) << "who joins knows no voters at first";
  EXPECT_EQ(find({{1, 5}, {2, 6}, {3, 6}, {4, 6}}, {2, 3, 4}), Verdict::diverged);  // A learner may differ too.
}

TEST(StateDigests, are_compared_with_one_who_lags) {
  StateDigests digests(NodeId{1});
  const auto at = [](std::uint64_t number) { return Index{number * StateDigests::interval}; };
  for (std::uint64_t number = 1; number <= 50; ++number) {
    digests.note(NodeId{2}, {.index = at(number), .digest = number});
    digests.note(NodeId{3}, {.index = at(number), .digest = number});
  }
  digests.note(NodeId{1}, {.index = at(3), .digest = 3});
  EXPECT_EQ(digests.judge(at(3), voters({1, 2, 3})), Verdict::agrees);
  digests.note(NodeId{1}, {.index = at(4), .digest = 3});
  EXPECT_EQ(digests.judge(at(4), voters({1, 2, 3})), Verdict::diverged);
  digests.note(NodeId{1}, {.index = Index{1}, .digest = 3});
  EXPECT_EQ(digests.judge(Index{1}, voters({1, 2, 3})), Verdict::open);
}

}  // namespace
}  // namespace quorate::node
