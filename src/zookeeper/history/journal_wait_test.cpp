// H-310.

#include "zookeeper/history/journal_wait.hpp"

#include <gtest/gtest.h>

namespace quorate::history {
namespace {

// Keeps a journal crowded for a minute, and returns the millisecond at which the server stops waiting, or 0. Each
// entry records 1 MiB. The journal writes one in `block_ms`, and `ahead` more are committed.
std::int64_t end_of_waiting(JournalWait& wait, std::int64_t block_ms, std::uint64_t ahead) {
  for (std::int64_t ms = 1; ms <= 60'000; ++ms) {
    const auto done = static_cast<std::uint64_t>(ms / block_ms);
    if (!wait.must_wait({.is_crowded = true,
                         .written_bytes = done << 20U,
                         .unwritten_bytes = 16U << 20,
                         .applied = Index{done},
                         .committed = Index{done + ahead}},
                        after_ms(MonoTime{}, ms))) {
      return ms;
    }
  }
  return 0;
}

TEST(JournalWait, waits_for_a_sound_journal_as_long_as_the_load_lasts) {
  JournalWait wait;
  EXPECT_FALSE(wait.must_wait({.unwritten_bytes = 1000}, MonoTime{}));
  EXPECT_EQ(end_of_waiting(wait, 50, 8), 0);
}

TEST(JournalWait, does_not_fall_behind_the_other_servers) {
  JournalWait wait;
  EXPECT_EQ(end_of_waiting(wait, 50, 100), 1 + JournalWait::wait_ms_max);
}

TEST(JournalWait, does_not_hold_a_single_writer_to_the_pace_of_a_slow_disk) {
  JournalWait wait;
  EXPECT_EQ(end_of_waiting(wait, 1000, 1), 1 + JournalWait::wait_ms_max);
}

TEST(JournalWait, waits_again_only_after_a_stalled_journal_has_written_everything) {
  JournalWait wait;
  EXPECT_EQ(end_of_waiting(wait, 100'000, 1), 1 + JournalWait::wait_ms_max);
  const MonoTime later = after_ms(MonoTime{}, 100'000);
  EXPECT_FALSE(wait.must_wait({.unwritten_bytes = 1}, later));
  EXPECT_FALSE(wait.must_wait({.is_crowded = true, .unwritten_bytes = 16U << 20}, later));
  EXPECT_FALSE(wait.must_wait({}, later));
  EXPECT_TRUE(wait.must_wait({.is_crowded = true, .unwritten_bytes = 16U << 20}, later));
}

}  // namespace
}  // namespace quorate::history
