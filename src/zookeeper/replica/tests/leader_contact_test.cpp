#include "replicated_log/node/state/leader_contact.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/write_path.hpp"

namespace quorate::replica {
namespace {

TEST(LeaderContact, a_heartbeat_counts_only_while_everything_committed_is_applied) {
  testing::WritePath path(3);
  node::LeaderContact contact(testing::first_stream, path.core, path.node.state(), path.clock);
  const auto hear_leader = [&] {
    EXPECT_TRUE(path.core.step(NodeId{2}, raft::Heartbeat{.term = Term{1}}));
    path.advance_ms(200);
    contact.update();
    return path.core.contact();
  };
  const MonoTime up_to_date = hear_leader();
  EXPECT_EQ(contact.last_contact(), up_to_date);
  contact.note_committed(Index{1});
  const MonoTime lagging = hear_leader();
  EXPECT_GT(lagging, up_to_date);
  EXPECT_EQ(contact.last_contact(), up_to_date);
  node::Committed committed;
  path.node.state().advance({.term = Term{1}, .index = Index{1}, .command = Blob::adopt(testing::term_start_bytes())},
                            committed);
  contact.update();
  EXPECT_EQ(contact.last_contact(), lagging);
}

TEST(LeaderContact, a_removed_server_loses_it_after_one_election_timeout) {
  testing::WritePath path;
  node::LeaderContact contact({.server = NodeId{7}}, path.core, path.node.state(), path.clock);
  contact.update();
  ASSERT_TRUE(path.core.change_members(testing::voters(1).members, true));
  path.commit();
  contact.update();
  EXPECT_TRUE(contact.is_removed());
  EXPECT_NE(contact.last_contact(), MonoTime{});
  path.advance_ms(1000);
  contact.update();
  EXPECT_EQ(contact.last_contact(), MonoTime{});
}

}  // namespace
}  // namespace quorate::replica
