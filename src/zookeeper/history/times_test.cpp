#include "zookeeper/history/times.hpp"

#include <gtest/gtest.h>

#include "zookeeper/history/recorder.hpp"

namespace quorate::history {
namespace {

// A journal with one block for each inner list of `times`, and one change for each time in that list.
class TimedBlocks final : public BlockSource {
 public:
  explicit TimedBlocks(const std::vector<std::vector<std::int64_t>>& times) {
    Recorder recorder({}, Zxid{}, WallTime{}, std::nullopt);
    std::int64_t zxid = 0;
    for (const std::vector<std::int64_t>& block : times) {
      for (const std::int64_t time : block) {
        recorder.begin_entry(Zxid{++zxid}, WallTime{time});
        recorder.set_author({});
        recorder.add({.type = tree::ChangeType::data, .path = "/a", .znode = {.data = "old"}, .data = "new"});
        recorder.end_entry();
      }
      recorder.seal();
    }
    blocks_ = recorder.take_blocks(Zxid{INT64_MAX});
  }

  [[nodiscard]] std::size_t block_count() const override { return blocks_.size(); }
  [[nodiscard]] const wire::JournalSpan& span_of(std::size_t block) const override { return blocks_[block]->span; }
  [[nodiscard]] std::optional<ByteView> body_of(std::size_t block) override { return blocks_[block]->body; }

 private:
  std::vector<std::shared_ptr<const Block>> blocks_;
};

TEST(HistoryTimes, a_step_is_the_pause_that_fits_it_best) {  // H-408
  TimedBlocks blocks({{100'000}, {130'000, 131'000, 141'200, 142'000}, {155'000}});
  EXPECT_EQ(find_step(blocks, {.length_ms = 10'000, .latest = 150'000}), 141'200);
  EXPECT_EQ(find_step(blocks, {.length_ms = 10'000, .earliest = 142'000, .latest = 150'000}), 155'000);
  EXPECT_EQ(find_step(blocks, {.length_ms = 10'000, .latest = 120'000}), 130'000);
  EXPECT_EQ(find_step(blocks, {.length_ms = 50'000, .latest = 150'000}), std::nullopt);
}

TEST(HistoryTimes, a_jump_that_a_correction_took_back_is_not_reported) {  // H-409
  const std::vector<TimeSkip> skips{{WallTime{10'000}, WallTime{70'000}}};
  tree::TimeCorrections corrections;
  EXPECT_EQ(jumps_of(skips, corrections), (std::vector<zk::ClusterTime::Jump>{{.to_ms = 70'000, .by_ms = 60'000}}));
  ASSERT_TRUE(corrections.correct(Zxid{9}, WallTime{80'000}, WallTime{20'000}, WallTime{70'000}));
  EXPECT_TRUE(jumps_of(skips, corrections).empty());
  ASSERT_TRUE(corrections.correct(Zxid{10}, WallTime{90'000}, WallTime{50'000}, WallTime{}));
  EXPECT_EQ(jumps_of(skips, corrections).at(0).to_ms, 50'000);
}

}  // namespace
}  // namespace quorate::history
