#include "simulation/sim/zookeeper/read_floor.hpp"

#include <gtest/gtest.h>

namespace quorate::sim {
namespace {

TEST(ReadFloor, a_repair_owes_what_was_flushed_and_a_new_disk_all_that_was_applied) {  // I-211, R-313
  ReadFloor floor;
  floor.on_start(1, /*is_log_cut=*/false);
  floor.on_end(Zxid{371}, /*entries_ahead=*/84);
  floor.on_start(1, /*is_log_cut=*/true);
  EXPECT_EQ(floor.zxid(), Zxid{287});
  floor.on_start(2, /*is_log_cut=*/false);
  EXPECT_EQ(floor.zxid(), Zxid{371});
}

}  // namespace
}  // namespace quorate::sim
