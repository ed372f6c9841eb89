#include "zookeeper/replica/front/connections/connection_table.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/front_parts.hpp"

namespace quorate::replica::testing {
namespace {

TEST(ConnectionTableTest, reuses_a_slot_only_after_its_watches_are_dropped) {
  FrontParts parts;
  tree::WatchTable watches;
  Connection& first = parts.table.open();
  const ConnectionRef old = first.self;
  ASSERT_TRUE(watches.add(first.watcher(), "/a", tree::WatchKind::data));
  ASSERT_TRUE(watches.add(first.watcher(), "/b", tree::WatchKind::data));
  parts.table.retire(first);
  Mailbox mail;
  parts.table.drop_dead_watches(watches, mail, 1);
  parts.table.recycle_slots();
  EXPECT_NE(parts.table.open().self.slot, old.slot);

  parts.table.drop_dead_watches(watches, mail, 10);
  parts.table.recycle_slots();
  const Connection& successor = parts.table.open();
  EXPECT_EQ(successor.self.slot, old.slot);
  EXPECT_EQ(parts.table.find(successor.self), &successor);
  EXPECT_EQ(parts.table.find(old), nullptr);
}

TEST(ConnectionTableTest, an_older_connection_does_not_unbind_a_resumed_session) {
  FrontParts parts;
  const Connection& older = parts.client(7);
  const Connection& newer = parts.client(7);
  parts.table.unbind_session(older);
  EXPECT_EQ(parts.table.holder_of(SessionId{7}), &newer);
}

TEST(ConnectionTableTest, reports_the_last_touch_of_a_dead_connection_after_the_interval) {
  FrontParts parts;
  Connection& connection = parts.client(7);
  parts.pass_ms(10);
  parts.table.touch(connection);
  parts.table.retire(connection);
  std::vector<SessionTouch> touches;
  parts.table.take_touches(touches, 50);
  EXPECT_TRUE(touches.empty());
  parts.pass_ms(40);
  parts.table.take_touches(touches, 50);
  ASSERT_EQ(touches.size(), 1U);
  EXPECT_EQ(touches[0].session, SessionId{7});
  EXPECT_EQ(touches[0].at, MonoTime{10'000});
}

}  // namespace
}  // namespace quorate::replica::testing
