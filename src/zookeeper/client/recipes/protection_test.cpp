// The recipes below protected znodes (A-401, A-402, T-08).

#include <cstdint>
#include <gtest/gtest.h>
#include <string>
#include <utility>

#include "zookeeper/client/recipes/queues/queue_producer.hpp"
#include "zookeeper/client/testing/contender.hpp"
#include "zookeeper/client/testing/testbed.hpp"

namespace quorate::client::recipes {
namespace {

class ProtectionTest : public ::testing::Test {
 protected:
  static zk::Options login(const std::string& user) {
    zk::Options options = testing::Testbed::default_options();
    options.credentials = {{"digest", user + ":secret"}};
    return options;
  }

  void create(const std::string& path, const zk::Acl& acl, const std::string& data = "") {
    ASSERT_TRUE(
        bed.await<zk::Created>([&](auto done) { ann.scope().create(path, data, {.acl = acl}, std::move(done)); }));
  }
  zk::Result<WholeZnode> read(testing::TestClient& client, const std::string& path) {
    return bed.await<WholeZnode>([&](auto done) { client.scope().whole_znode(path, std::move(done)); });
  }
  std::string put(testing::TestClient& client, QueueProducer& producer) {
    return bed.await<std::string>([&](auto done) { producer.put(client.scope(), "job", 100, std::move(done)); })
        .value();
  }

  const zk::Acl own{{zk::permission::all, "auth", ""}};
  testing::Testbed bed;
  testing::TestClient& ann = bed.connect(login("ann"));
  testing::TestClient& stranger = bed.connect();
};

TEST_F(ProtectionTest, AQueueAndALockInheritWithoutARoundTrip) {
  create("/team", own);
  QueueProducer producer("/team/q");
  const std::string item = "/team/q/entries/" + put(ann, producer);
  testing::Contender holder(ann, "/team/locks/l");
  testing::line_up(bed, holder);
  ASSERT_TRUE(holder.holds());
  EXPECT_EQ(ann.requests(wire::Opcode::get_acl), 0U);
  for (const std::string& path : {item, std::string("/team/q"), std::string("/team/locks/l"), holder.grant().path}) {
    EXPECT_EQ(read(ann, path).value().acl, read(ann, "/team").value().acl) << path;
    EXPECT_FALSE(read(stranger, path)) << path;
  }
}

TEST_F(ProtectionTest, HiddenHashesAreInheritedWhetherOrNotTheSessionReadsAcls) {
  create("/team", {{zk::permission::all & ~zk::permission::admin, "auth", ""}});
  QueueProducer producer("/team/q");
  for (int round = 0; round < 2; ++round) {
    const std::string item = "/team/q/entries/" + put(ann, producer);
    EXPECT_TRUE(read(ann, item));
    EXPECT_FALSE(read(stranger, item));
    ann.session().start_reading_parent_acls();
  }
}

TEST_F(ProtectionTest, ASessionThatReadsAclsGivesTheSameOnes) {
  create("/team", {own.front(), {zk::permission::read, "world", "anyone"}});
  ann.session().start_reading_parent_acls();
  testing::Contender holder(ann, "/team/locks/l");
  testing::line_up(bed, holder);
  ASSERT_TRUE(holder.holds());
  EXPECT_EQ(read(ann, holder.grant().path).value().acl, read(ann, "/team").value().acl);
}

TEST_F(ProtectionTest, WhoeverMayCreateALockMayReleaseIt) {
  for (const std::int32_t permissions : {zk::permission::create, zk::permission::create | zk::permission::read}) {
    const std::string top = "/inbox" + std::to_string(permissions);
    create(top, {own.front(), {permissions, "world", "anyone"}});
    testing::Contender first(stranger, top + "/l");
    testing::Contender second(ann, top + "/l");
    testing::line_up(bed, first, second);
    ASSERT_TRUE(first.holds());
    first.lock->release();
    EXPECT_TRUE(bed.run_until([&] { return second.holds(); }));
  }
}

TEST_F(ProtectionTest, NobodyWhoHoldsLessThanTheCallerGainsByItsRecipe) {
  create("/inbox", {own.front(), {zk::permission::create | zk::permission::read, "world", "anyone"}});
  for (const std::string queue : {"/inbox/copied-by-the-server", "/inbox/copied-by-the-client"}) {
    QueueProducer producer(queue);
    const std::string item = queue + "/entries/" + put(ann, producer);
    for (const std::string& path : {queue, queue + "/entries", item}) {
      EXPECT_EQ(read(ann, path).value().acl, read(ann, "/inbox").value().acl) << path;
    }
    ann.session().start_reading_parent_acls();
  }
}

TEST_F(ProtectionTest, AnExplicitDefaultWins) {
  create("/team", own);
  zk::Options options = login("ann");
  options.default_acl = {zk::AclEntry{}};
  QueueProducer producer("/team/q");
  EXPECT_TRUE(read(stranger, "/team/q/entries/" + put(bed.connect(options), producer)));
}

TEST_F(ProtectionTest, AResetCounterKeepsTheAclAndTheData) {
  create("/l", own, "note");
  const WholeZnode before = read(ann, "/l").value();
  testing::Contender holder(ann, "/l", LockKind::mutex, {.limits = {.renew_at = 1, .refuse_at = 5}});
  testing::line_up(bed, holder);
  holder.lock->release();
  bed.settle();
  const WholeZnode after = read(ann, "/l").value();
  EXPECT_GT(after.data.stat.czxid, before.data.stat.czxid);
  EXPECT_EQ(after.acl, before.acl);
  EXPECT_EQ(after.data.bytes, "note");
}

}  // namespace
}  // namespace quorate::client::recipes
