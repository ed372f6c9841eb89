#include "simulation/sim/journal/gap_checker.hpp"

#include <cstdint>
#include <gtest/gtest.h>
#include <quorate/changes.hpp>

#include "simulation/sim/checkers/judges.hpp"

namespace quorate::sim {
namespace {

// A server that has caught up at zxid 100, and has recorded everything since.
class JournalGaps : public ::testing::Test {
 protected:
  JournalGaps() {
    restart(0);
    checker.caught_up(100);
  }

  void restart(std::int64_t snapshot) {
    checker.prepared(1, false);
    checker.started(snapshot, snapshot);
  }

  bool accepts_gap_up_to(std::int64_t zxid) {
    zk::ChangePage page;
    page.state = zk::ChangePage::State::not_kept;
    page.next = zk::Position{zxid + 1};
    checker.check({}, page, zxid, false);
    return !judges.violation();
  }

  Judges judges;
  GapChecker checker{judges};
};

TEST_F(JournalGaps, a_start_on_an_own_snapshot_explains_no_gap) {  // H-304
  checker.snapshot_begun(200);
  checker.snapshot_begun(230);
  restart(200);
  restart(200);
  EXPECT_TRUE(accepts_gap_up_to(100));
  EXPECT_FALSE(accepts_gap_up_to(101));
}

// The process dies before its own snapshot at 230 is written. The next one dies while it installs the leader's.
TEST_F(JournalGaps, a_start_on_the_leaders_snapshot_explains_a_gap_although_a_later_own_one_was_lost) {  // H-304
  checker.snapshot_begun(200);
  checker.snapshot_begun(230);
  restart(200);
  restart(217);
  EXPECT_TRUE(accepts_gap_up_to(217));
  EXPECT_FALSE(accepts_gap_up_to(218));
}

}  // namespace
}  // namespace quorate::sim
