#include "zookeeper/replica/members/reconfig_driver.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/write_path.hpp"

namespace quorate::replica {
namespace {

class ReconfigDriverTest : public ::testing::Test {
 protected:
  ReconfigDriverTest() {
    router.attach(mail, watches);
    path.on_applied = [this](const Outcome& outcome, const Origin& origin) { driver.on_applied(outcome, origin); };
    lead_after(0);
  }
  void lead_after(std::int64_t ms) {
    path.advance_ms(ms);
    path.commit();
  }

  Mailbox mail;
  tree::WatchTable watches;
  testing::WritePath path;
  ReplyRouter router{path.machine, path.stats};
  ReconfigDriver driver{path.node, path.machine, path.queue, router, path.config.audit};
};

TEST_F(ReconfigDriverTest, a_voter_that_never_connects_is_refused_and_only_then_is_the_client_answered) {
  const std::string join = testing::reconfig_request_bytes("server.2=host2:2888:3888:participant;2181", null_bytes);
  driver.submit(
      testing::command_of(wire::CommandKind::client_request, join, path.open_session(), wire::Opcode::reconfig),
      Origin{.front = 0, .connection = {}});
  path.commit();
  lead_after(0);
  ASSERT_EQ(path.node.changes().wanted_members().size(), 1U);
  EXPECT_EQ(path.node.changes().wanted_members()[0].id, 2U);
  EXPECT_TRUE(mail.empty());
  lead_after(31'000);
  EXPECT_EQ(mail.items.size(), 1U);
  EXPECT_TRUE(path.node.changes().take_change_refusal());
  EXPECT_EQ(path.node.changes().refused_joiners(), std::set{NodeId{2}});
  EXPECT_FALSE(path.node.state().pending_change());
}

}  // namespace
}  // namespace quorate::replica
