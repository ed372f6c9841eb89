#include "zookeeper/history/undo/planner.hpp"

#include <gtest/gtest.h>

#include "zookeeper/history/undo/outcome.hpp"

namespace quorate::history {
namespace {

zk::ZnodeImage image_with(std::string data, std::int32_t counter = 0) {
  return {.data = std::move(data),
          .has_data = true,
          .acl = {zk::AclEntry{}},
          .granted = zk::permission::all,
          .counter = counter};
}

zk::Change deletion(std::int64_t zxid, std::string path, zk::ZnodeImage before, std::int64_t session = 1) {
  return {.position = {zxid},
          .time_ms = zxid,
          .type = zk::ChangeType::deleted,
          .path = std::move(path),
          .author = zk::Author{.session_id = session},
          .before = std::move(before)};
}

TEST(Undo, creates_parents_first_and_leaves_ephemerals_alone) {
  zk::ZnodeImage ephemeral = image_with("");
  ephemeral.kind = zk::ZnodeKind::ephemeral;
  NetChanges changes;
  changes.add(deletion(1, "/q/lock", ephemeral));
  changes.add(deletion(2, "/q/a", image_with("a")));
  changes.add(deletion(3, "/q", image_with("q", 50)));
  const UndoPlan plan = plan_undo(changes);
  ASSERT_EQ(plan.left_alone.size(), 1U);
  EXPECT_EQ(plan.left_alone[0].path, "/q/lock");
  ASSERT_EQ(plan.writes.size(), 2U);
  EXPECT_EQ(plan.writes[0].path, "/q");
  EXPECT_TRUE(plan.writes[0].raises_counter());
}

TEST(Undo, does_not_write_an_acl_whose_hash_was_withheld) {
  zk::ZnodeImage guarded = image_with("a");
  guarded.acl = {{.scheme = "digest", .id = "alice:x"}};
  NetChanges changes;
  changes.add(deletion(1, "/a", guarded));
  EXPECT_EQ(plan_undo(changes).withheld, "/a");
  EXPECT_EQ(plan_undo(changes).counts().all(), 0U);
}

zk::Change creation(std::int64_t zxid, std::string path, std::int64_t session = 1) {
  zk::Change change = deletion(zxid, std::move(path), image_with(""), session);
  change.type = zk::ChangeType::created;
  change.before->czxid = zxid;
  std::swap(change.before, change.after);
  return change;
}

TEST(NetChanges, forgets_znodes_that_came_and_went) {  // H-503
  for (const Selected selected : {Selected::yes, Selected::no}) {
    NetChanges changes;
    for (std::int64_t lock = 0; lock < 1000; ++lock) {
      const std::string path = "/locks/" + std::to_string(lock);
      changes.add(creation((4 * lock) + 10, path), selected);
      changes.add(creation((4 * lock) + 11, path + "/held"), selected);
      changes.add(deletion((4 * lock) + 12, path + "/held", image_with("")), selected);
      changes.add(deletion((4 * lock) + 13, path, image_with("")), selected);
    }
    EXPECT_TRUE(changes.paths().empty());
    EXPECT_LT(changes.bytes(), 1000U);
    Subtree walked{{"/locks", image_with("")}, {"/locks/7", *creation(38, "").after}};
    changes.rewind(walked);
    EXPECT_EQ(walked.size(), 1U) << "a walk may have seen one of them";
  }
}

TEST(Undo, of_a_delete_has_a_conflict_only_with_a_znode_that_somebody_else_has_made) {
  const auto conflicts_with = [](zk::ZnodeImage present) {
    NetChanges changes;
    changes.add(deletion(1, "/a", image_with("old")));
    zk::Change again = creation(2, "/a", 2);
    again.after = std::move(present);
    changes.add(again, Selected::no);
    return plan_undo(changes).conflicts.size();
  };
  EXPECT_EQ(conflicts_with(image_with("new")), 1U);
  EXPECT_EQ(conflicts_with(image_with("old")), 0U);
  zk::ZnodeImage shared = image_with("old");
  shared.acl.push_back({.scheme = "digest", .id = "ann:hash"});
  EXPECT_EQ(conflicts_with(shared), 1U);
}

TEST(Undo, says_beforehand_that_it_cannot_be_taken_back) {  // H-515
  const auto obstacle_with = [](zk::ZnodeImage before, zk::ZnodeImage after) {
    zk::Change change = deletion(1, "/a", std::move(before));
    change.type = zk::ChangeType::acl_changed;
    change.after = std::move(after);
    NetChanges changes;
    changes.add(change);
    return obstacle_to_taking_back(plan_undo(changes));
  };
  zk::ZnodeImage other = image_with("");
  other.acl = {{.scheme = "sasl", .id = "ann"}};
  EXPECT_EQ(obstacle_with(other, image_with("")), "");
  other.granted = zk::permission::read;
  EXPECT_TRUE(obstacle_with(other, image_with("")).contains("does not let your login"));
  other.acl = {{.scheme = "digest", .id = "ann:x"}};
  EXPECT_TRUE(obstacle_with(image_with(""), other).contains("password hash"));
}

}  // namespace
}  // namespace quorate::history
