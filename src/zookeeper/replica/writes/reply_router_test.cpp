#include "zookeeper/replica/writes/reply_router.hpp"

#include <algorithm>
#include <array>
#include <gtest/gtest.h>

#include "zookeeper/replica/testing/applied_log.hpp"

namespace quorate::replica {
namespace {

class ReplyRouterTest : public ::testing::Test {
 protected:
  ReplyRouterTest() {
    for (std::size_t front = 0; front < 2; ++front) {
      router.attach(mail[front], watches[front]);
      log.machine.attach(watches[front]);
    }
  }
  [[nodiscard]] std::vector<MailItem::Kind> kinds(std::size_t front) const {
    std::vector<MailItem::Kind> found(mail[front].items.size());
    std::ranges::transform(mail[front].items, found.begin(), &MailItem::kind);
    return found;
  }

  std::array<Mailbox, 2> mail;
  std::array<tree::WatchTable, 2> watches;
  testing::AppliedLog log;
  ReplyRouter router{log.machine, log.stats};
  Origin client{.front = 1, .connection = {.slot = 3, .life = 4}};
};

TEST_F(ReplyRouterTest, events_go_to_every_watcher_and_precede_the_reply) {
  for (tree::WatchTable& table : watches) {
    table.add(tree::WatcherId{3}, "/a", tree::WatchKind::data);
  }
  router.route(log.request(wire::Opcode::create, testing::create_request_bytes("/a")), client);
  EXPECT_EQ(kinds(0), std::vector{MailItem::Kind::event});
  ASSERT_EQ(kinds(1), (std::vector{MailItem::Kind::event, MailItem::Kind::reply}));
  EXPECT_EQ(mail[1].items[1].connection, client.connection);
  EXPECT_TRUE(mail[1].bytes.ends_with("/a"));
}

TEST_F(ReplyRouterTest, every_front_hears_of_a_sessions_end_and_none_of_another_servers_write) {
  router.route(log.request(wire::Opcode::create, testing::create_request_bytes("/a")), Origin{});
  router.route(log.request(wire::Opcode::close_session, ""), client);
  EXPECT_EQ(kinds(0), std::vector{MailItem::Kind::session_gone});
  EXPECT_EQ(kinds(1), (std::vector{MailItem::Kind::reply_then_close, MailItem::Kind::session_gone}));
}

}  // namespace
}  // namespace quorate::replica
