#include <gtest/gtest.h>

#include "history/runs.hpp"
#include "history/undo_steps.hpp"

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
  const std::vector<UndoStep> steps = undo_steps(plan, {});
  ASSERT_EQ(steps.size(), 1U);
  EXPECT_EQ(steps[0].operations.at(0).path, "/q");
  EXPECT_TRUE(raises_counters(steps));
  EXPECT_FALSE(raises_counters(undo_steps(plan, {.with_counters = false})));
}

TEST(Undo, does_not_write_an_acl_whose_hash_was_withheld) {
  zk::ZnodeImage guarded = image_with("a");
  guarded.acl = {{.scheme = "digest", .id = "alice:x"}};
  NetChanges changes;
  changes.add(deletion(1, "/a", guarded));
  EXPECT_EQ(plan_undo(changes).hidden_acl, "/a");
}

TEST(Undo, keeps_each_request_within_the_limit) {
  NetChanges changes;
  for (std::int64_t zxid = 1; zxid <= 100; ++zxid) {
    changes.add(deletion(zxid, "/a" + std::to_string(zxid), image_with(std::string(1000, 'x'))));
  }
  std::size_t creates = 0;
  for (const UndoStep& step : undo_steps(plan_undo(changes), {.request_bytes_max = 10'000})) {
    EXPECT_LT(step.operations.size(), 10U);
    creates += step.operations.size();
  }
  EXPECT_EQ(creates, 100U);
}

TEST(Runs, joins_the_deletes_of_one_session_across_those_of_another) {
  RunGrouper grouper;
  grouper.add(deletion(4, "/app", image_with("")));
  grouper.add(deletion(3, "/other", image_with(""), 2));
  grouper.add(deletion(2, "/app/b", image_with("")));
  grouper.add(deletion(1, "/app/a", image_with("")));
  EXPECT_FALSE(grouper.take());
  grouper.close_all();
  const history::Run run = grouper.take().value();
  EXPECT_EQ(run.count, 3U);
  EXPECT_EQ(run.top, "/app");
  EXPECT_TRUE(run.is_top_deleted);
  EXPECT_EQ(run.first, zk::Position{1});
  EXPECT_EQ(grouper.take().value().top, "/other");
}

}  // namespace
}  // namespace quorate::history
