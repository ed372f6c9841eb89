#include "zookeeper/history/search.hpp"

#include <gtest/gtest.h>
#include <vector>

namespace quorate::history {
namespace {

struct DamagedBlocks final : BlockSource {
  [[nodiscard]] std::size_t block_count() const override { return spans.size(); }
  [[nodiscard]] const wire::JournalSpan& span_of(std::size_t block) const override { return spans[block]; }
  [[nodiscard]] std::optional<ByteView> body_of(std::size_t /*block*/) override { return std::nullopt; }

  std::vector<wire::JournalSpan> spans;
};

TEST(Search, finds_a_time_just_before_a_damaged_part_of_an_entry) {  // H-401
  DamagedBlocks blocks;
  blocks.spans = {{.first = 1, .last = 4, .time_before = 0, .last_time = 100},
                  {.first = 5, .last = 5, .time_before = 100, .last_time = 200, .end_ordinal = 3},
                  {.first = 5, .last = 5, .time_before = 100, .last_time = 200, .first_ordinal = 3}};
  for (const bool backwards : {false, true}) {
    const wire::ChangesRequest request{.path = "/", .query = {.backwards = backwards, .time_ms = 150, .max_bytes = 0}};
    EXPECT_EQ(search(blocks, request, {.applied = 9, .resumes = 10}).start, zk::Position{.zxid = 5}) << backwards;
  }
}

TEST(Search, sees_no_gap_where_the_files_end_and_the_memory_begins) {  // H-304
  DamagedBlocks blocks;
  blocks.spans = {{.first = 1, .last = 4, .time_before = 0, .last_time = 100}};
  const wire::ChangesRequest request{.path = "/", .query = {.time_ms = 100}};
  const zk::ChangePage page = search(blocks, request, {.applied = 9, .resumes = 5});
  EXPECT_EQ(page.state, zk::ChangePage::State::more);
  EXPECT_EQ(page.next, zk::Position{.zxid = 5});
  EXPECT_EQ(search(blocks, request, {.applied = 9, .resumes = 6}).state, zk::ChangePage::State::not_kept);
}

}  // namespace
}  // namespace quorate::history
