#include "zookeeper/replica/front/requests/read_executor.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/front_parts.hpp"
#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

TEST(ReadExecutorTest, only_exists_watches_a_missing_znode) {  // Gotcha 9
  FrontParts parts;
  Connection& connection = parts.client();
  ASSERT_TRUE(parts.reads.execute(connection, 1, wire::Opcode::get_data, watch_body("/a", true)));
  EXPECT_EQ(parts.reads.watches().watch_count(connection.watcher()), 0U);
  ASSERT_TRUE(parts.reads.execute(connection, 2, wire::Opcode::exists, watch_body("/a", true)));
  EXPECT_EQ(parts.reads.watches().watch_count(connection.watcher()), 1U);
  const auto sent = FrontParts::sent(connection);
  ASSERT_EQ(sent.size(), 2U);
  EXPECT_EQ(sent[1].status, tree::Status::no_node);
}

TEST(ReadExecutorTest, a_long_set_watches_runs_in_slices_and_is_answered_last) {  // Protocol 7.6
  FrontParts parts;
  Connection& connection = parts.client();
  const std::string body = Body().wide(0).list({"/gone"}).list(std::vector<std::string>(5000, "/a")).list({}).bytes;
  EXPECT_FALSE(parts.reads.execute(connection, -8, wire::Opcode::set_watches, body));
  EXPECT_GT(parts.reads.take_cost(), 0U);
  EXPECT_TRUE(parts.reads.execute(connection, -8, wire::Opcode::set_watches, body));
  const auto sent = FrontParts::sent(connection);
  ASSERT_EQ(sent.size(), 2U);
  EXPECT_EQ(sent[0].xid, wire::event_xid);
  EXPECT_EQ(sent[1].xid, -8);
}

}  // namespace
}  // namespace quorate::replica::testing
