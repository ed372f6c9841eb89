// Tests the subtree operations against the real server core, in virtual time.

#include <functional>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <set>

#include "zookeeper/client/testing/testbed.hpp"
#include "zookeeper/history/undo/planner.hpp"
#include "zookeeper/subtree/acl_change.hpp"
#include "zookeeper/subtree/copy.hpp"
#include "zookeeper/subtree/move.hpp"
#include "zookeeper/subtree/removal.hpp"
#include "zookeeper/subtree/undo.hpp"

namespace quorate::subtree {
namespace {

using client::testing::Testbed;
using client::testing::TestClient;
using ::testing::HasSubstr;
using Stage = MoveState::Stage;

class Subtrees : public ::testing::Test, public Host {
 protected:
  static zk::Options small_requests() {
    zk::Options options = Testbed::default_options();
    options.max_request_bytes = 2048;
    options.credentials = {{"digest", "ann:secret"}};
    return options;
  }

  void warn(const std::string& message) override { warnings += message + "\n"; }

  // Creates `root` with children of 200 bytes each. With 3 children a move fits into one request, and with 20 it does
  // not.
  void fill(const std::string& root, int children) {
    for (int child = 0; child < children; ++child) {
      bed.create(root + "/n" + std::to_string(child), std::string(200, 'x'));
    }
  }

  template <class Operation>
  zk::Result<void> run(Operation& operation) {
    return bed.await<void>([&](auto done) { operation.start(std::move(done)); });
  }

  // Runs the operation, and calls `interfere` once the server has received `requests` requests. Returns false if the
  // operation finished before that.
  template <class Operation>
  bool run_with(Operation& operation, std::size_t requests, const std::function<void()>& interfere) {
    outcome.reset();
    ann.reset_counts();
    ann.set_delay(zk::Duration(1));
    operation.start([this](zk::Result<void> result) { outcome = std::move(result); });
    EXPECT_TRUE(bed.run_until([&] { return outcome || ann.requests() >= requests; }));
    const bool is_in_time = !outcome;
    if (is_in_time) {
      interfere();
    }
    EXPECT_TRUE(bed.run_until([&] { return outcome.has_value(); }));
    return is_in_time;
  }

  client::WholeZnode whole(const std::string& path) {
    return bed.await<client::WholeZnode>([&](auto done) { bob.scope().whole_znode(path, std::move(done)); }).value();
  }
  zk::Result<zk::Stat> set_acl(const std::string& path, const zk::Acl& acl) {
    return bed.await<zk::Stat>([&](auto done) { bob.scope().set_acl(path, acl, zk::any_version, std::move(done)); });
  }
  void create_as(const std::string& path, const zk::CreateOptions& how) {
    ASSERT_TRUE(bed.await<zk::Created>([&](auto done) { bob.scope().create(path, "", how, std::move(done)); }));
  }

  Testbed bed;
  TestClient& ann = bed.connect(small_requests());
  TestClient& bob = bed.connect();
  Context context{ann.session(), *this};
  std::string warnings;
  std::optional<zk::Result<void>> outcome;
};

TEST_F(Subtrees, an_import_with_stats_splits_large_transactions_and_creates_parents_first) {  // U-306
  ASSERT_TRUE(bed.await<void>([&](auto done) { context.prepare(std::move(done)); }));
  // The 100 children share one czxid, but do not fit into one request. /a/old has a lower czxid than its parent.
  history::Subtree znodes{{"/a", {.czxid = 5, .version = 3}}, {"/a/old", {.czxid = 1}}};
  for (int child = 0; child < 100; ++child) {
    znodes["/a/n" + std::to_string(child)] = {.czxid = 6, .version = child};
  }
  Import import(context, znodes, {.destination = {.existing = Existing::only_root}, .keeps_stats = true});
  ASSERT_TRUE(bed.await<void>([&](auto done) { import.prepare(std::move(done)); }));
  ASSERT_TRUE(bed.await<void>([&](auto done) { import.write(std::move(done)); }));
  for (const auto& [path, image] : znodes) {
    EXPECT_EQ(whole(path).data.stat.version, image.version) << path;
  }
  EXPECT_LT(whole("/a/old").data.stat.czxid, whole("/a/n0").data.stat.czxid);
}

TEST_F(Subtrees, a_copy_and_a_move_keep_kinds_and_counters) {  // U-401
  bed.remove(bed.create("/a/item-", "", zk::CreateMode::persistent_sequential));
  create_as("/a/box", {.mode = zk::CreateMode::container});
  create_as("/a/lease", {.mode = zk::CreateMode::persistent_ttl, .ttl = zk::Duration(90'000), .null_data = true});
  Copy copy(context, {.from = "/a", .to = "/b"});
  ASSERT_TRUE(run(copy));
  Move move(context, {.from = "/b", .to = "/c"});
  ASSERT_TRUE(run(move));
  EXPECT_EQ(warnings, "");
  EXPECT_TRUE(move.is_atomic());
  EXPECT_TRUE(whole("/c/box").is_container);
  EXPECT_EQ(whole("/c/lease").ttl_ms, 90'000);
  EXPECT_TRUE(whole("/c/lease").data.is_null);
  EXPECT_EQ(bed.create("/c/item-", "", zk::CreateMode::persistent_sequential), "/c/item-0000000003");
}

TEST_F(Subtrees, a_move_loses_no_write_whenever_it_comes) {  // U-403
  const zk::Acl other_acl{{.permissions = zk::permission::read | zk::permission::admin}};
  int round = 0;
  for (const int children : {3, 20}) {
    for (const bool changes_acl : {false, true}) {
      for (std::size_t requests = 1;; requests += children > 3 ? 3 : 1) {
        const std::string from = "/from" + std::to_string(++round);
        const std::string to = "/to" + std::to_string(round);
        fill(from, children);
        Context own(ann.session(), *this);
        Move move(own, {.from = from, .to = to});
        bool has_written = false;
        const bool is_in_time = run_with(move, requests, [&] {
          has_written = bed.exists(from + "/n0");
          if (has_written && changes_acl) {
            ASSERT_TRUE(set_acl(from + "/n0", other_acl));
          } else if (has_written) {
            bed.remove(from + "/n0");
            bed.create(from + "/n0", "newer");
          }
        });
        if (!is_in_time) {
          break;
        }
        const client::WholeZnode kept = whole(bed.exists(from + "/n0") ? from + "/n0" : to + "/n0");
        EXPECT_TRUE(!has_written || (changes_acl ? kept.acl == other_acl : kept.data.bytes == "newer")) << requests;
        EXPECT_TRUE(children > 3 || *outcome) << "a small move begins again";
      }
    }
  }
}

TEST_F(Subtrees, a_move_keeps_a_znode_whose_copy_is_gone) {  // U-403
  int stopped = 0;
  for (std::size_t requests = 1;; requests += 3) {
    const std::string from = "/from" + std::to_string(requests);
    const std::string to = "/to" + std::to_string(requests);
    fill(from, 20);
    Context own(ann.session(), *this);
    Move move(own, {.from = from, .to = to});
    bool had_both = false;
    if (!run_with(move, requests, [&] {
          had_both = bed.exists(from + "/n0") && bed.exists(to + "/n0");
          if (had_both) {
            bed.remove(to + "/n0");
          }
        })) {
      break;
    }
    stopped += had_both ? 1 : 0;
    EXPECT_EQ(bed.exists(from + "/n0"), had_both) << requests;
  }
  EXPECT_GT(stopped, 5);
}

TEST_F(Subtrees, an_undo_keeps_a_znode_that_is_created_again_whenever_that_comes) {  // H-504
  int stopped = 0;
  for (std::size_t requests = 0;; ++requests) {
    const std::string path = bed.create("/r" + std::to_string(requests), "bad");
    const std::int64_t zxid = whole(path).data.stat.czxid;
    zk::ZnodeImage image{.data = "bad", .has_data = true, .acl = {zk::AclEntry{}}, .granted = zk::permission::all};
    image.czxid = image.mzxid = zxid;
    history::NetChanges changes;
    changes.add({.position = {zxid}, .type = zk::ChangeType::created, .path = path, .after = image});
    const Plan plan = history::plan_undo(changes);
    Context own(ann.session(), *this);
    Undo undo(own, plan, /*is_forced=*/false);
    if (!run_with(undo, requests, [&] {
          if (bed.exists(path)) {
            bed.remove(path);
          }
          bed.create(path, "newer");
        })) {
      EXPECT_FALSE(bed.exists(path));
      break;
    }
    stopped += *outcome ? 0 : 1;
    EXPECT_TRUE(bed.exists(path)) << requests;
  }
  EXPECT_GT(stopped, 0);
}

TEST_F(Subtrees, a_move_says_what_a_lost_reply_leaves) {  // U-402
  std::set<Stage> stages;
  for (const int children : {3, 20}) {
    for (std::size_t skip = 0; skip < (children > 3 ? 8U : 3U); ++skip) {
      const std::string from = "/from" + std::to_string(children) + "-" + std::to_string(skip);
      fill(from, children);
      Context own(ann.session(), *this);
      Move move(own, {.from = from, .to = from + "-to"});
      ann.drop_reply(wire::Opcode::multi, skip);
      if (const zk::Result<void> moved = run(move); !moved) {
        EXPECT_EQ(moved.error().outcome, zk::Outcome::unknown);
        stages.insert(move.state().stage);
        EXPECT_EQ(move.state().may_have_deleted, move.state().stage == Stage::deleting);
      }
    }
  }
  EXPECT_EQ(stages, (std::set{Stage::unconfirmed, Stage::copying, Stage::deleting}));
}

TEST_F(Subtrees, an_upgrade_that_is_held_back_refuses_before_the_first_write) {  // U-204
  Testbed pinned(/*seed=*/1, /*has_history=*/false, /*pinned_level=*/12);
  pinned.create("/plain/child");
  pinned.remove(pinned.create("/queue/item-", "", zk::CreateMode::persistent_sequential));
  Context own(pinned.connect().session(), *this);
  const auto run_pinned = [&pinned](auto&& operation) {
    return pinned.await<void>([&](auto done) { operation.start(std::move(done)); });
  };
  for (const zk::Result<void>& refused :
       {run_pinned(Move(own, {.from = "/plain", .to = "/b"})), run_pinned(Copy(own, {.from = "/queue", .to = "/b"}))}) {
    ASSERT_EQ(code_of(refused), zk::Code::unimplemented);
    EXPECT_THAT(refused.error().message, HasSubstr("server 1 has maxFeatureLevel=12"));
  }
  EXPECT_FALSE(pinned.exists("/b"));
  EXPECT_TRUE(run_pinned(Copy(own, {.from = "/plain", .to = "/b"}))) << "it needs only ZooKeeper's writes";
  EXPECT_EQ(warnings, "");
}

TEST_F(Subtrees, a_move_takes_its_quotas_along_unless_they_would_be_nested) {  // U-404
  const auto set_quota = [this](const std::string& path) {
    bed.create("/zookeeper/quota" + path + "/zookeeper_limits", "count=9,bytes=-1");
    bed.create("/zookeeper/quota" + path + "/zookeeper_stats", "count=0,bytes=0");
  };
  fill("/a/inner", 2);
  set_quota("/a/inner");
  Move move(context, {.from = "/a", .to = "/b"});
  ASSERT_TRUE(run(move));
  EXPECT_EQ(bed.children("/zookeeper/quota"), std::vector<std::string>{"b"});
  EXPECT_THAT(bed.get("/zookeeper/quota/b/inner/zookeeper_stats")->bytes, HasSubstr("count=3,bytes=400"));
  bed.create("/limited");
  set_quota("/limited");
  Move nested(context, {.from = "/b", .to = "/limited/b"});
  ASSERT_TRUE(run(nested));
  EXPECT_THAT(warnings, HasSubstr("/limited has a quota of its own"));
}

TEST_F(Subtrees, a_value_that_only_a_set_can_carry_is_copied) {  // U-303
  constexpr std::size_t set_bytes = 8 + 4 + 2 + 4 + 4;
  bed.create("/a", std::string(2048 - set_bytes, 'x'));
  Move move(context, {.from = "/a", .to = "/b"});
  ASSERT_TRUE(run(move));
  EXPECT_EQ(bed.get("/b")->bytes.size(), 2048 - set_bytes);
}

TEST_F(Subtrees, a_failed_import_leaves_no_grant) {  // U-304
  const zk::Acl read_only{{.permissions = zk::permission::read}};
  history::Subtree znodes{{"/a", {.acl = read_only}}};
  for (int child = 0; child < 20; ++child) {
    znodes["/a/n" + std::to_string(child)] = {.data = std::string(200, 'x'), .acl = read_only};
  }
  for (const bool fails : {true, false}) {
    Import import(context, znodes, {});
    ASSERT_TRUE(bed.await<void>([&](auto done) { context.prepare(std::move(done)); }));
    ASSERT_TRUE(bed.await<void>([&](auto done) { import.prepare(std::move(done)); }));
    if (fails) {
      ann.drop_reply(wire::Opcode::multi, 1);
    }
    EXPECT_EQ(bed.await<void>([&](auto done) { import.write(std::move(done)); }).has_value(), !fails);
    EXPECT_EQ(bed.exists("/a"), !fails);
  }
  EXPECT_EQ(whole("/a").acl, read_only);
  EXPECT_EQ(bed.children("/a").size(), 20U);
}

TEST_F(Subtrees, a_removal_goes_on_after_a_lost_reply_and_can_pause) {  // U-501
  fill("/a/b", 30);
  ann.drop_reply(wire::Opcode::remove, 10);
  Removal whole_subtree(context, {.root = "/a"});
  ASSERT_TRUE(run(whole_subtree));
  EXPECT_FALSE(bed.exists("/a"));
  fill("/a/b", 2500);
  Removal too_many(context, {.root = "/a", .descendants_max = 2500});
  EXPECT_EQ(code_of(run(too_many)), zk::Code::not_empty);
  std::size_t deleted = 0;
  int calls = 0;
  for (bool is_complete = false; !is_complete; ++calls) {
    Removal part(context, {.root = "/a", .descendants_max = 2501 - deleted, .pause_at = bed.now()});
    ASSERT_TRUE(run(part));
    deleted += part.deleted();
    is_complete = part.is_complete();
  }
  EXPECT_EQ(deleted, 2502U);
  EXPECT_GT(calls, 1);
}

TEST_F(Subtrees, a_removal_takes_an_unreadable_leaf_and_stops_before_an_unreadable_parent) {  // U-501
  const zk::Acl unreadable{{.permissions = zk::permission::all & ~zk::permission::read}};
  fill("/a", 2);
  bed.create("/a/n0/child");
  ASSERT_TRUE(set_acl("/a/n0", unreadable));
  Removal refused(context, {.root = "/a"});
  EXPECT_EQ(code_of(run(refused)), zk::Code::no_auth);
  EXPECT_EQ(refused.deleted(), 0U);
  bed.remove("/a/n0/child");
  Removal removal(context, {.root = "/a"});
  EXPECT_TRUE(run(removal));
}

// A lagging server would hide new znodes, which would then keep their old ACL.
TEST_F(Subtrees, an_acl_change_begins_with_a_sync) {  // U-502
  fill("/a", 1);
  AclChange recursive(context, {.root = "/a", .acl = {{.permissions = zk::permission::read}}});
  ann.reset_counts();
  ann.hold_replies();
  recursive.start([](const zk::Result<zk::Stat>&) {});
  bed.settle();
  EXPECT_EQ(ann.requests(wire::Opcode::sync), 1U);
  EXPECT_EQ(recursive.size(), 0U);
}

TEST_F(Subtrees, an_acl_change_begins_only_if_every_znode_allows_it) {  // U-502
  const zk::Acl wanted{{.permissions = zk::permission::read | zk::permission::admin}};
  const auto change = [&] {
    AclChange recursive(context, {.root = "/a", .acl = wanted});
    return code_of(bed.await<zk::Stat>([&](auto done) { recursive.start(std::move(done)); }));
  };
  fill("/a", 5);
  ASSERT_TRUE(set_acl("/a/n0", {{.permissions = zk::permission::read}}));
  EXPECT_EQ(change(), zk::Code::no_auth);
  EXPECT_EQ(whole("/a/n4").data.stat.aversion, 0);
  bed.remove("/a/n0");
  EXPECT_EQ(change(), zk::Code::ok);
  EXPECT_EQ(whole("/a/n4").acl, wanted);
}

}  // namespace
}  // namespace quorate::subtree
