#include <gtest/gtest.h>

#include "replicated_log/raft/testing/cluster.hpp"

namespace quorate::raft::testing {
namespace {

// R-608, I-402
TEST(SnapshotRestart, a_follower_that_restarts_before_its_acknowledgement_gets_entries_within_a_heartbeat) {
  Config config;
  config.limits.tail_entries_max = 0;
  Cluster cluster({1U, 2U, 3U}, config, 1);
  cluster.crash(3);
  const unsigned leader = cluster.elect();
  ASSERT_TRUE(cluster.propose(leader, "in the snapshot"));
  cluster.run(2 * config.timing.election_us);
  cluster.compact(leader);
  cluster.restart(3);
  for (int step = 0; step < 1000 && cluster.snapshots_installed() == 0; ++step) {
    if (!cluster.server(3).writes.empty()) {
      cluster.finish_write(cluster.server(3));
    } else if (!cluster.network().empty()) {
      cluster.deliver(0, false);
    } else {
      cluster.advance(config.timing.heartbeat_us);
    }
  }
  ASSERT_EQ(cluster.snapshots_installed(), 1U);
  cluster.network().clear();
  cluster.crash(3);
  cluster.restart(3);

  cluster.core(leader).connected(NodeId{3});
  const Result<Index> index = cluster.propose(leader, "after the snapshot");
  ASSERT_TRUE(index);
  cluster.run(config.timing.heartbeat_us);
  EXPECT_EQ(cluster.core(3).log().last().index, *index);
}

}  // namespace
}  // namespace quorate::raft::testing
