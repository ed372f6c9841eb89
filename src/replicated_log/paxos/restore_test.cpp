// Restored servers form at most one cluster, no matter which servers are unreachable.

#include "replicated_log/paxos/restore.hpp"

#include <gtest/gtest.h>
#include <initializer_list>

#include "replicated_log/paxos/founding_world.hpp"

namespace quorate::paxos {
namespace {

class Restore : public ::testing::Test {
 protected:
  static constexpr Backup monday{.fingerprint = 1, .source = {.high = 7, .low = 7}};
  static constexpr Backup tuesday{.fingerprint = 2, .source = {.high = 7, .low = 7}};

  void TearDown() override { EXPECT_EQ(world.violation(), ""); }

  void start_restored(std::initializer_list<unsigned> ids, const Backup& backup = monday,
                      bool is_told_to_found = false) {
    for (const unsigned id : ids) {
      world.restore(NodeId{id}, backup);
      world.start(NodeId{id}, is_told_to_found);
    }
  }

  // Runs without faults, and admits every server that asks to join.
  void run(std::int64_t seconds) {
    for (const MonoTime end = after_ms(world.now(), seconds * 1000); world.now() < end;) {
      const MonoTime before = world.now();
      world.calm_event();
      for (const NodeId id : world.ids()) {
        if (world.now() != before) {
          world.admit(id);
        }
      }
    }
  }

  // Stops right after this server's vote has become durable.
  void run_until_voted(unsigned id) {
    for (int event = 0; event < 100'000 && !world.disk(NodeId{id}).restore.vote; ++event) {
      world.calm_event();
    }
    ASSERT_TRUE(world.disk(NodeId{id}).restore.vote);
  }

  [[nodiscard]] unsigned members() const {
    unsigned count = 0;
    for (const NodeId id : world.ids()) {
      count += world.disk(id).cluster ? 1U : 0U;
    }
    return count;
  }

  FoundingWorld world{3};
};

TEST_F(Restore, servers_that_cannot_reach_each_other_wait_and_then_form_one_cluster) {
  for (const NodeId id : world.ids()) {
    world.cut(id, true);
  }
  start_restored({1, 2, 3});
  run(60);
  EXPECT_EQ(world.clusters_founded(), 0U);
  EXPECT_TRUE(describe(world.report(NodeId{2})).starts_with("restore: no answer from server 1, 3;"));
  for (const NodeId id : world.ids()) {
    world.cut(id, false);
  }
  run(5);
  EXPECT_EQ(world.clusters_founded(), 1U);
  EXPECT_EQ(members(), 3U);
}

TEST_F(Restore, an_empty_server_completes_the_majority_and_a_later_copy_joins) {
  start_restored({3});
  world.start(NodeId{2});
  run(3);
  ASSERT_EQ(members(), 2U);
  EXPECT_TRUE(is_restored_from(world.cluster(NodeId{2})->id, monday));
  start_restored({1});
  run(5);
  EXPECT_EQ(members(), 3U);
  EXPECT_EQ(world.clusters_founded(), 1U);
}

TEST_F(Restore, a_vote_outlasts_the_silence_of_its_candidate_and_a_restart) {
  start_restored({1});
  world.start(NodeId{2});
  run_until_voted(2);
  for (int event = 0; event < 100'000 && world.clusters_founded() == 0; ++event) {
    world.calm_event();
  }
  world.cut(NodeId{1}, true);
  world.crash(NodeId{2}, 0);
  world.start(NodeId{2});
  start_restored({3}, monday, true);
  run(60);
  EXPECT_EQ(members(), 1U);
  EXPECT_EQ(world.report(NodeId{2}).voted_for, NodeId{1});
  EXPECT_EQ(world.report(NodeId{3}).objection, Objection::restore_under_way);
  world.cut(NodeId{1}, false);
  run(5);
  EXPECT_EQ(members(), 3U);
}

TEST_F(Restore, a_vote_for_a_lost_directory_is_taken_back_only_when_all_servers_answer) {
  start_restored({1, 2});
  run_until_voted(2);
  start_restored({1});
  run(60);
  EXPECT_EQ(members(), 0U) << "server 3 may belong to the cluster of the lost directory";
  world.start(NodeId{3});
  run(8);
  EXPECT_EQ(members(), 3U);
}

TEST_F(Restore, different_backups_refuse_each_other) {
  start_restored({1}, monday);
  start_restored({2}, tuesday);
  world.start(NodeId{3});
  run(30);
  EXPECT_EQ(members(), 0U);
  for (const NodeId id : world.ids()) {
    EXPECT_EQ(world.report(id).objection, Objection::different_backups);
  }
  world.crash(NodeId{2}, 0);
  run(10);
  ASSERT_EQ(members(), 2U);
  world.start(NodeId{2});
  world.tick(1);
  run(10);
  EXPECT_EQ(members(), 2U);
  EXPECT_EQ(world.report(NodeId{2}).objection, Objection::unrelated_cluster);
}

TEST_F(Restore, a_member_that_is_restored_joins_the_running_cluster_that_its_backup_is_from) {
  ASSERT_TRUE(world.heal(1'000'000));
  const ClusterId running = world.cluster(NodeId{1})->id;
  start_restored({3}, {.fingerprint = 1, .source = running});
  run(5);
  ASSERT_EQ(members(), 3U);
  EXPECT_EQ(world.cluster(NodeId{3})->id, running);
}

TEST_F(Restore, a_member_of_the_lost_cluster_neither_votes_nor_blocks) {
  ASSERT_TRUE(world.heal(1'000'000));
  const ClusterId lost = world.cluster(NodeId{1})->id;
  world.wipe(NodeId{2});
  start_restored({3}, {.fingerprint = 1, .source = lost});
  const auto run_without_leader = [this] {
    for (const MonoTime end = after_ms(world.now(), 10'000); world.now() < end;) {
      world.calm_event();
    }
  };
  run_without_leader();
  EXPECT_EQ(world.clusters_founded(), 1U);
  world.start(NodeId{2});
  run_without_leader();
  ASSERT_NE(world.cluster(NodeId{3}), nullptr);
  EXPECT_NE(world.cluster(NodeId{3})->id, lost);
}

TEST_F(Restore, found_works_on_one_restored_server_but_not_on_two_or_on_an_empty_one) {
  world = FoundingWorld(5);
  start_restored({1, 2}, monday, true);
  run(10);
  EXPECT_EQ(world.report(NodeId{2}).objection, Objection::several_told_to_found);
  world.wipe(NodeId{1});
  world.crash(NodeId{2}, 0);
  world.start(NodeId{2});
  world.start(NodeId{1}, true);
  run(10);
  EXPECT_EQ(world.report(NodeId{1}).objection, Objection::restore_under_way);
  EXPECT_EQ(members(), 0U);
  world.crash(NodeId{1}, 0);
  world.crash(NodeId{2}, 0);
  world.start(NodeId{2}, true);
  run(3);
  EXPECT_EQ(members(), 1U);
}

TEST_F(Restore, an_observer_with_the_only_backup_says_that_it_cannot_be_used) {
  world.list(NodeId{3}, {1, 2});
  start_restored({3});
  run(2);
  EXPECT_EQ(world.report(NodeId{3}).objection, Objection::restored_non_voter);
}

TEST_F(Restore, a_restart_does_not_let_a_heavy_candidate_overrule_more_servers_with_data) {
  const Seat self{.id = NodeId{1}, .incarnation = {.high = 1, .low = 1}};
  const RestoreState candidate{.backup = monday, .candidacies = 1, .vote = RestoreVote{self, 1}};
  RestoreView view{.self = self, .is_voter = true, .waits_for_all = true};
  for (const unsigned id : {1U, 2U, 3U}) {
    view.listed.voters.push_back(NodeId{id});
    view.listed.groups.push_back({.server = NodeId{id}, .group = 1, .weight = id == 1 ? 3U : 1U});
  }
  EXPECT_FALSE(next_restore_step(candidate, view).creates_cluster) << "it has not heard the others yet";
  view.waits_for_all = false;
  EXPECT_TRUE(next_restore_step(candidate, view).creates_cluster) << "they have stayed silent";
  view.peers = {{.seat = {.id = NodeId{2}, .incarnation = {}}, .is_recent = true, .cluster = monday.source}};
  EXPECT_FALSE(next_restore_step(candidate, view).creates_cluster) << "one has data, and the other is silent";
}

TEST_F(Restore, each_restore_of_a_backup_has_its_own_cluster_id) {
  EXPECT_NE(restored_cluster_id(monday, 1), restored_cluster_id(monday, 2));
  EXPECT_TRUE(continues(restored_cluster_id(monday, 1), monday));
  EXPECT_FALSE(continues(restored_cluster_id(monday, 1), tuesday));
  EXPECT_TRUE(continues(monday.source, tuesday));
}

TEST(ReplacementId, shows_the_ancestors_of_a_cluster_and_nothing_else) {
  const Backup original{.fingerprint = 5, .source = {.high = 0x1234'5678'9abc'def0, .low = 7}};
  const ClusterId child = replacement_id(original, 1);
  const ClusterId sibling = replacement_id(original, 2);
  const ClusterId after_loss = successor_id({.fingerprint = 6, .source = child}, 3);
  const ClusterId latest = replacement_id({.fingerprint = 7, .source = after_loss}, 4);
  EXPECT_NE(child, sibling);
  EXPECT_TRUE(continues(child, original));
  for (const ClusterId& each : {child, after_loss, latest}) {
    EXPECT_TRUE(replaces(each.high, original.source.high));
    EXPECT_FALSE(replaces(original.source.high, each.high));
    EXPECT_FALSE(replaces(each.high, each.high));
    EXPECT_FALSE(is_successor(each, original.source)) << "the old members would set their data aside unasked";
  }
  EXPECT_TRUE(replaces(sibling.high, child.high) && replaces(child.high, sibling.high));
}

}  // namespace
}  // namespace quorate::paxos
