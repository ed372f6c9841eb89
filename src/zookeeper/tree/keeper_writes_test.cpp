// ClickHouse Keeper's writes and checks in the tree (KE-302 to KE-306).

#include <cstdint>
#include <gtest/gtest.h>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/tree/subtree_removal.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::tree {
namespace {

class KeeperWrites : public ::testing::Test {
 protected:
  KeeperWrites() { session = tree.create_session(next(), NodeId{1}, 4000, {}).value(); }
  void TearDown() override { EXPECT_EQ(tree.digest(), tree.recompute_digest()); }

  ApplyContext next() {
    ++zxid;
    tree.advance(Zxid{zxid}, WallTime{zxid});
    return {.zxid = Zxid{zxid}, .time = WallTime{zxid}, .session = session, .credentials = {}};
  }
  void create(std::string_view path, std::int32_t permissions = permission::all, ByteView data = "d",
              CreateMode mode = CreateMode::persistent) {
    const AclEntry entry{.permissions = permissions, .identity = {.scheme = "world", .id = "anyone"}};
    ASSERT_EQ(tree.create(next(), {.path = path, .data = data, .acl = {&entry, 1}, .mode = mode}).status, Status::ok);
  }
  void create_family(const std::string& parent, std::size_t children) {
    create(parent);
    const std::string prefix = parent + "/";
    for (std::size_t i = 0; i < children; ++i) {
      create(prefix, permission::all, "", CreateMode::persistent_sequential);
    }
  }
  static Delete recursive(std::string_view path, std::uint32_t limit = UINT32_MAX) {
    return {.path = path, .mode = DeleteMode::recursive, .limit = limit};
  }
  Status remove(const Delete& operation) { return tree.remove(next(), operation).status; }
  std::vector<Status> multi(const std::vector<Operation>& operations) {
    std::vector<OperationResult> results;
    tree.multi(next(), operations, results);
    std::vector<Status> statuses;
    statuses.reserve(results.size());
    for (const OperationResult& result : results) {
      statuses.push_back(result.status);
    }
    return statuses;
  }

  Tree tree{7};
  SessionId session{};
  std::int64_t zxid = 0;
};

TEST_F(KeeperWrites, check_not_exists_fails_only_for_a_znode_of_that_version) {  // KE-302
  create("/a");
  create("/hidden", permission::write);
  const auto check = [this](std::string_view path, std::int32_t version) {
    return tree.check({}, {.path = path, .version = version, .wants_absent = true});
  };
  EXPECT_EQ(check("/none/deeper", -1), Status::ok);
  EXPECT_EQ(check("/a", -1), Status::node_exists);
  EXPECT_EQ(check("/a", 0), Status::node_exists);
  EXPECT_EQ(check("/a", 1), Status::ok);
  EXPECT_EQ(check("/hidden", 1), Status::no_auth);
  EXPECT_EQ(check("a", -1), Status::bad_arguments);
}

TEST_F(KeeperWrites, create_if_not_exists_leaves_an_existing_znode_alone) {  // KE-303
  const AclEntry open{.permissions = permission::all, .identity = {.scheme = "world", .id = "anyone"}};
  Create wanted{.path = "/a", .data = "first", .acl = {&open, 1}, .if_absent = true};
  EXPECT_FALSE(tree.create(next(), wanted).is_no_op);
  const Stat root = tree.find("/")->stat;
  wanted.data = "second";
  const OperationResult again = tree.create(next(), wanted);
  EXPECT_EQ(again.status, Status::ok);
  EXPECT_TRUE(again.is_no_op);
  EXPECT_EQ(again.path, "/a");
  EXPECT_EQ(tree.find("/a")->data, "first");
  EXPECT_EQ(tree.find("/")->stat, root);
  wanted.path = "/none/a";
  EXPECT_EQ(tree.create(next(), wanted).status, Status::no_node);
  wanted.mode = CreateMode::persistent_sequential;
  EXPECT_EQ(tree.create(next(), wanted).status, Status::bad_arguments);
}

TEST_F(KeeperWrites, remove_recursive_deletes_children_first_with_an_event_each) {  // KE-304
  for (const char* path : {"/a", "/a/y", "/a/x", "/a/x/1"}) {
    create(path);
  }
  create("/a/e", permission::all, "", CreateMode::ephemeral);
  WatchTable watches(1);
  tree.attach(watches);
  watches.add(WatcherId{1}, "/a", WatchKind::persistent_recursive);
  EXPECT_EQ(remove(recursive("/a", 4)), Status::not_empty);
  EXPECT_FALSE(watches.has_events());
  EXPECT_EQ(remove(recursive("/a", 5)), Status::ok);
  WatchEvents events;
  watches.take_events(events);
  std::vector<std::string> deleted;
  for (const WatchEvents::Event& event : events.events) {
    EXPECT_EQ(event.type, EventType::deleted);
    deleted.emplace_back(events.path_of(event));
  }
  EXPECT_EQ(deleted, (std::vector<std::string>{"/a/x/1", "/a/y", "/a/x", "/a/e", "/a"}));
  EXPECT_EQ(tree.ephemeral_count(), 0U);
  EXPECT_EQ(tree.find("/")->stat.pzxid, Zxid{zxid});
  EXPECT_TRUE(tree.remove(next(), recursive("/a")).is_no_op);
  EXPECT_EQ(remove(recursive("/a/x")), Status::ok);
  tree.detach(watches);
}

TEST_F(KeeperWrites, remove_recursive_deletes_nothing_unless_it_may_delete_everything) {  // KE-304
  create("/a");
  create("/a/open");
  create("/a/kept", permission::read | permission::create);
  EXPECT_EQ(remove(recursive("/a")), Status::no_auth);
  create("/a/kept/child");
  EXPECT_EQ(remove(recursive("/a/kept/child")), Status::no_auth) << "the parent's ACL";
  EXPECT_EQ(tree.count_descendants("/a"), 3);
  for (const char* path : {"/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config", ""}) {
    EXPECT_EQ(remove(recursive(path)), Status::bad_arguments) << path;
  }
}

TEST_F(KeeperWrites, remove_recursive_updates_quotas_and_is_rolled_back_with_its_multi) {  // KE-304, I-305
  create_family("/a", 3);
  create("/zookeeper/quota/a");
  create("/zookeeper/quota/a/zookeeper_limits", permission::all, "count=10,bytes=-1");
  create("/zookeeper/quota/a/zookeeper_stats");
  const std::string before(tree.find("/zookeeper/quota/a/zookeeper_stats")->data);
  const Stat stat = tree.find("/a")->stat;
  EXPECT_EQ(multi({recursive("/a"), recursive("/zookeeper/quota/a"), Check{.path = "/a"}}),
            (std::vector{Status::ok, Status::ok, Status::no_node}));
  EXPECT_EQ(tree.find("/a")->stat, stat);
  EXPECT_EQ(tree.find("/zookeeper/quota/a/zookeeper_stats")->data, before);
  EXPECT_EQ(remove(recursive("/a")), Status::ok);
  EXPECT_EQ(tree.find("/zookeeper/quota/a/zookeeper_stats")->data, "count=0,bytes=0");
}

TEST_F(KeeperWrites, one_entry_removes_a_limited_number_of_znodes) {  // KE-304
  create_family("/a", RemovalBudget().znodes - 1);
  create("/b");
  EXPECT_EQ(multi({recursive("/b"), recursive("/a")}), (std::vector{Status::ok, Status::not_empty}));
  create("/a/more");
  EXPECT_EQ(remove(recursive("/a")), Status::not_empty);
  EXPECT_EQ(multi({recursive("/a/more")}), std::vector{Status::ok});
  EXPECT_EQ(multi({recursive("/a")}), std::vector{Status::ok}) << "each entry has its own budget";
}

TEST_F(KeeperWrites, one_entry_removes_a_limited_number_of_path_bytes) {  // KE-304
  const std::string parent = "/" + std::string(RemovalBudget().path_bytes / 1024, 'p');
  create_family(parent, 1024);
  EXPECT_EQ(remove(recursive(parent)), Status::not_empty);
  EXPECT_EQ(tree.count_descendants(parent), 1024);
}

TEST_F(KeeperWrites, check_stat_compares_each_field_that_is_not_minus_one) {  // KE-305
  create_family("/a", 1);
  const Stat actual = tree.find("/a")->stat;
  const Stat any{Zxid{-1}, Zxid{-1}, WallTime{-1}, WallTime{-1}, -1, -1, -1, -1, -1, -1, Zxid{-1}};
  const auto check = [this](const Stat& stat) { return tree.check({}, {.path = "/a", .stat = &stat}); };
  EXPECT_EQ(check(any), Status::ok);
  EXPECT_EQ(check(actual), Status::ok);
  const auto differs = [&]<class Field>(Field Stat::* field) {
    Stat stat = any;
    stat.*field = Field{77};
    return check(stat) == Status::bad_version;
  };
  EXPECT_TRUE(differs(&Stat::czxid) && differs(&Stat::mzxid) && differs(&Stat::pzxid));
  EXPECT_TRUE(differs(&Stat::ctime) && differs(&Stat::mtime) && differs(&Stat::ephemeral_owner));
  EXPECT_TRUE(differs(&Stat::version) && differs(&Stat::cversion) && differs(&Stat::aversion));
  EXPECT_TRUE(differs(&Stat::data_length) && differs(&Stat::num_children));
  EXPECT_EQ(tree.check({}, {.path = "/a", .version = 3, .stat = &any}), Status::bad_version);
  EXPECT_EQ(tree.check({}, {.path = "/none", .stat = &any}), Status::no_node);
}

TEST_F(KeeperWrites, try_remove_succeeds_where_a_delete_finds_nothing_to_delete) {  // KE-306
  create("/a", permission::create);
  create("/a/b");
  create("/c");
  const auto attempt = [this](std::string_view path, std::int32_t version) {
    return tree.remove(next(), {.path = path, .version = version, .mode = DeleteMode::if_possible});
  };
  for (const OperationResult& result :
       {attempt("/none/x", -1), attempt("/x", -1), attempt("/a", -1), attempt("/c", 5)}) {
    EXPECT_EQ(result.status, Status::ok);
    EXPECT_TRUE(result.is_no_op);
  }
  EXPECT_EQ(attempt("/a/b", -1).status, Status::no_auth);
  EXPECT_FALSE(attempt("/c", 0).is_no_op);
  EXPECT_FALSE(tree.find("/c"));
  EXPECT_TRUE(tree.find("/a/b"));
}

}  // namespace
}  // namespace quorate::tree
