#include "zookeeper/subtree/steps.hpp"

#include <gtest/gtest.h>

#include "zookeeper/client/operations.hpp"
#include "zookeeper/history/undo/planner.hpp"

namespace quorate::subtree {
namespace {

zk::Change change_of(std::int64_t zxid, std::string path, std::string data, bool is_create, std::int32_t counter = 0) {
  const zk::ZnodeImage image{.data = std::move(data),
                             .has_data = true,
                             .acl = {zk::AclEntry{}},
                             .granted = zk::permission::all,
                             .czxid = zxid,
                             .counter = counter};
  zk::Change change{.position = {zxid}, .type = zk::ChangeType::deleted, .path = std::move(path), .before = image};
  if (is_create) {
    change.type = zk::ChangeType::created;
    std::swap(change.before, change.after);
  }
  return change;
}

TEST(Steps, raise_a_counter_before_the_children_are_created) {  // H-505
  history::NetChanges changes;
  changes.add(change_of(1, "/q/item-0000000049", "a", false));
  changes.add(change_of(2, "/q", "q", false, 50));
  const Plan plan = history::plan_undo(changes);
  const std::vector<Step> steps = pack_steps(plan, {});
  ASSERT_EQ(steps.size(), 1U);
  ASSERT_EQ(steps[0].writes.size(), 3U);
  EXPECT_EQ(steps[0].writes[1].counter, 49);
  for (const Step& each : pack_steps(plan, {.with_counters = false})) {
    EXPECT_EQ(std::ranges::count(each.writes, Write::Kind::raise_counter, &Write::kind), 0);
  }
}

TEST(Steps, know_their_size_to_the_byte_and_keep_the_limit) {  // U-302
  history::NetChanges changes;
  for (std::int64_t zxid = 1; zxid <= 100; ++zxid) {
    changes.add(change_of(zxid, "/a" + std::to_string(zxid), std::string(500, 'x'), zxid % 2 == 0, 7));
  }
  const Plan plan = history::plan_undo(changes);
  const PackOptions options{.request_bytes_max = 3000, .chroot_bytes = 5, .is_guarded = true};
  const client::Operations encoder({.servers = "host/root"});
  std::size_t writes = 0;
  for (const Step& step : pack_steps(plan, options)) {
    const Transaction sent = transaction_of(step, options);
    EXPECT_EQ(request_bytes_of(step, options), 8 + encoder.multi(sent.operations, sent.guards).request.body.size());
    EXPECT_LE(request_bytes_of(step, options), options.request_bytes_max);
    writes += step.writes.size();
  }
  EXPECT_EQ(writes, 150U);
}

TEST(Steps, delete_last_unless_they_are_one_transaction_or_the_znode_is_in_the_way) {  // U-305
  history::NetChanges changes;
  changes.add(change_of(1, "/new", std::string(2000, 'x'), true));
  changes.add(change_of(2, "/old", std::string(2000, 'x'), false));
  changes.add(change_of(3, "/other", std::string(2000, 'x'), false));
  zk::Change container = change_of(4, "/other", "", true);
  container.after->kind = zk::ZnodeKind::container;
  changes.add(container);
  const Plan plan = history::plan_undo(changes);
  const auto order = [&plan](std::size_t request_bytes_max) {
    std::string text;
    for (const Step& step : pack_steps(plan, {.request_bytes_max = request_bytes_max})) {
      for (const Write& write : step.writes) {
        text += (write.kind == Write::Kind::remove ? " -" : " +") + std::string(write.znode->path);
      }
    }
    return text;
  };
  EXPECT_EQ(order(10'000), " -/other -/new +/old +/other");
  EXPECT_EQ(order(3000), " -/other +/old +/other -/new");
}

}  // namespace
}  // namespace quorate::subtree
