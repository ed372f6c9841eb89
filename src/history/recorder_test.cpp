#include "history/recorder.hpp"

#include <gtest/gtest.h>

#include "history/testing/recorded.hpp"

namespace quorate::history {
namespace {

using testing::all_from;
using testing::record_set;
using PageState = zk::ChangePage::State;

TEST(Recorder, a_failed_multi_leaves_nothing) {
  Recorder recorder({}, Zxid{}, WallTime{}, std::nullopt);
  recorder.begin_entry(Zxid{1}, WallTime{1});
  recorder.add({.type = tree::ChangeType::created, .path = "/a"});
  recorder.drop_changes();
  recorder.end_entry();
  record_set(recorder, 2, "/b");
  const zk::ChangePage page = recorder.find(all_from(1));
  ASSERT_EQ(page.changes.size(), 1U);
  EXPECT_EQ(page.changes[0].before->data + ">" + page.changes[0].after->data, "old>new");
  EXPECT_EQ(page.state, PageState::at_end);
}

TEST(Recorder, a_page_ends_at_a_gap_and_the_next_one_reports_it) {
  Recorder recorder({}, Zxid{}, WallTime{}, std::nullopt);
  record_set(recorder, 1, "/a");
  recorder.skip_to(Zxid{9}, WallTime{9000});
  record_set(recorder, 10, "/a");
  const zk::ChangePage before = recorder.find(all_from(1));
  EXPECT_EQ(before.changes.size(), 1U);
  EXPECT_EQ(before.next, zk::Position{2});
  const zk::ChangePage gap = recorder.find(all_from(2));
  EXPECT_EQ(gap.state, PageState::not_kept);
  EXPECT_EQ(gap.next, zk::Position{10});
  EXPECT_EQ(recorder.find({.path = "/a", .query = {.time_ms = 5000}}).state, PageState::not_kept);
  EXPECT_EQ(recorder.find({.path = "/a", .query = {.time_ms = 9500}}).changes.size(), 1U);
}

TEST(Recorder, a_disk_that_takes_nothing_costs_history_and_bounded_memory) {
  Recorder recorder({.block_bytes = 100, .unwritten_bytes_max = 2000}, Zxid{}, WallTime{}, std::nullopt);
  for (std::int64_t zxid = 1; zxid <= 1000; ++zxid) {
    record_set(recorder, zxid, "/a");
  }
  EXPECT_LT(recorder.take_blocks().size(), 20U);
  EXPECT_GT(recorder.overflows(), 0U);
  EXPECT_EQ(recorder.find(all_from(500)).state, PageState::not_kept);
}

TEST(Recorder, a_replay_of_the_log_records_nothing_twice) {
  Recorder recorder({}, Zxid{2}, WallTime{2000}, wire::JournalSpan{.first = 1, .last = 4, .last_time = 4000});
  for (std::int64_t zxid = 3; zxid <= 6; ++zxid) {
    record_set(recorder, zxid, "/a");
  }
  recorder.seal();
  EXPECT_EQ(recorder.take_blocks().at(0)->span, (wire::JournalSpan{5, 6, 4000, 6000}));
}

TEST(Recorder, an_excluded_subtree_is_not_stored_and_its_pages_say_so) {
  Recorder recorder({.excluded = {"/vault"}}, Zxid{}, WallTime{}, std::nullopt);
  record_set(recorder, 1, "/vault/key", "secret");
  record_set(recorder, 2, "/vaulted");
  EXPECT_TRUE(recorder.find(all_from(1)).is_incomplete);
  EXPECT_EQ(recorder.find(all_from(1)).changes.size(), 1U);
  recorder.seal();
  EXPECT_FALSE(recorder.take_blocks().at(0)->body.contains("secret"));
}

}  // namespace
}  // namespace quorate::history
