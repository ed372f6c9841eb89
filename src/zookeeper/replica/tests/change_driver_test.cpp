#include "replicated_log/node/members/change_driver.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/write_path.hpp"

namespace quorate::replica {
namespace {

// The core's configuration has no tombstone for the removed directory, as if a later removal had pruned that tombstone.
TEST(ChangeDriver, a_request_to_join_does_not_outlive_the_removal_of_its_directory) {
  for (const auto learn : {&node::ChangeDriver::on_configuration, &node::ChangeDriver::on_installed}) {
    testing::WritePath path;
    node::ChangeDriver& changes = path.node.changes();
    formats::SnapshotHeader header = path.node.snapshot_header();
    header.configuration.removed = {{.id = NodeId{4}, .incarnation_high = 14, .incarnation_low = 4}};
    header.pending_change = {.asked = Index{1}, .servers = "server.4=s4:2888:3888:participant"};
    path.node.state().load(header);
    changes.set_candidate(NodeId{4}, {.high = 14, .low = 4});
    EXPECT_TRUE(changes.wanted_members().empty());
    (changes.*learn)();
    EXPECT_EQ(changes.wanted_members().size(), 1U) << "the change waits for a new directory";
  }
}

}  // namespace
}  // namespace quorate::replica
