#include "replicated_log/node/writes/stream_intake.hpp"

#include <gtest/gtest.h>
#include <map>
#include <string>
#include <vector>

namespace quorate::node {
namespace {

formats::StreamId stream_of(unsigned server, std::uint64_t start = 1) {
  return formats::StreamId{.server = NodeId{server}, .incarnation = 9, .start = start};
}

// Commands are opaque here: each names its server, and is so long.
formats::StreamWrites writes(unsigned server, std::uint64_t first, std::size_t count, std::size_t bytes = 10,
                             std::uint64_t start = 1) {
  const std::string command(bytes, static_cast<char>('0' + server));
  return formats::StreamWrites{.term = Term{1},
                               .stream = stream_of(server, start),
                               .first = first,
                               .commands = std::vector<Blob>(count, Blob::copy(command))};
}

struct Intake : testing::Test {
  Intake() { intake.learn_log(StreamTable({{.stream = stream_of(2, 5), .number = 7}})); }

  // How many commands of each server the next proposal has.
  std::map<char, std::size_t> gather(std::size_t bytes, bool tail_is_empty = false) {
    std::vector<Blob> proposal;
    intake.gather(own, raft::ProposalRoom(bytes, 1000, tail_is_empty), proposal);
    std::map<char, std::size_t> counts;
    for (const Blob& command : proposal) {
      ++counts[command.view().front()];
    }
    return counts;
  }

  OwnStream own{stream_of(1)};
  StreamIntake intake;
};

using Counts = std::map<char, std::size_t>;
constexpr std::size_t plenty = 1U << 20;

TEST_F(Intake, takes_what_follows_the_log_and_nothing_twice) {
  EXPECT_EQ(intake.offer(writes(2, 9, 1, 10, 5)), 8U);
  EXPECT_EQ(intake.offer(writes(2, 6, 4, 10, 5)), std::nullopt);  // 6 and 7 are there.
  EXPECT_EQ(gather(plenty), (Counts{{'2', 2}}));
  EXPECT_EQ(intake.offer(writes(2, 8, 3, 10, 5)), std::nullopt);
  EXPECT_EQ(gather(plenty), (Counts{{'2', 1}}));
  EXPECT_EQ(intake.offer(writes(3, 2, 1)), 1U);
}

TEST_F(Intake, hears_no_earlier_start) {
  EXPECT_EQ(intake.offer(writes(2, 1, 3, 10, 4)), std::nullopt);
  EXPECT_EQ(gather(plenty), Counts{});
  EXPECT_EQ(intake.offer(writes(2, 1, 3, 10, 6)), std::nullopt);
  EXPECT_EQ(gather(plenty), (Counts{{'2', 3}}));
}

TEST_F(Intake, shares_scarce_room_between_servers) {
  intake.offer(writes(3, 1, 100, 1000));
  intake.offer(writes(4, 1, 100, 1000));
  const std::size_t cost = 1000 + sizeof(raft::Entry);
  Counts sum;
  for (int turn = 0; turn < 10; ++turn) {
    for (const auto& [server, count] : gather(10 * cost)) {
      sum[server] += count;
    }
  }
  EXPECT_NEAR(static_cast<double>(sum['3']), static_cast<double>(sum['4']), 10);
  EXPECT_GE(sum['3'] + sum['4'], 90U);
}

TEST_F(Intake, nobody_overtakes_a_write_that_waits_for_more_room) {
  intake.offer(writes(3, 1, 1, 100'000));
  intake.offer(writes(4, 1, 100, 10));
  EXPECT_EQ(gather(50'000), Counts{});
  intake.offer(writes(4, 101, 100, 10));
  EXPECT_EQ(gather(50'000), Counts{});
  EXPECT_EQ(gather(50'000, true), (Counts{{'3', 1}}));  // Nothing is uncommitted: it fits whatever its size.
  EXPECT_EQ(gather(plenty), (Counts{{'4', 200}}));
}

TEST_F(Intake, keeps_a_bounded_number_of_bytes) {
  std::uint64_t first = 1;
  std::size_t bytes = 0;
  for (int i = 0; i < 100; ++i, first += 4) {
    intake.offer(writes(3, first, 4, 1U << 20));
  }
  for (const auto& [server, count] : gather(SIZE_MAX / 2)) {
    bytes += count << 20;
  }
  EXPECT_LT(bytes, 100U << 20);
  EXPECT_GE(bytes, stream_window_bytes);
  EXPECT_TRUE(intake.offer(writes(3, first, 1)));  // It has to come again from where the room ended.
}

}  // namespace
}  // namespace quorate::node
