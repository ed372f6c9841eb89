// Histories that merely resemble a command. An undo must not treat them as one (H-501, H-511 to H-513).

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "history/testing/undo_commands.hpp"

namespace quorate::history::testing {
namespace {

class UndoEvidence : public ::testing::Test {
 protected:
  using Paths = std::vector<std::string>;
  static constexpr std::int64_t ann = std::int64_t{1} << 56;
  static constexpr std::int64_t bob = 2 * ann;

  void put(std::int64_t session, const Paths& paths, const std::string& data = "value") {
    for (const std::string& path : paths) {
      ASSERT_TRUE(server.request(session, {{path, ModelServer::Znode{.data = data}}})) << path;
    }
  }
  void remove(std::int64_t session, const Paths& paths) {
    for (const std::string& path : paths) {
      ASSERT_TRUE(server.request(session, {{.path = path}})) << path;
    }
  }
  Command newest_command() { return list_offers(server, "/s", {server.zxid}).at(0).command; }

  // An ACL or an exclusion hides /s/secret.
  zk::ChangePage page(const std::string& path, const zk::ChangeQuery& query) {
    server.page_changes = query.max_bytes <= 1 ? 1 : 5;
    zk::ChangePage found = server.page(path, query);
    const auto is_hidden = [](const zk::Change& each) { return is_within(each.path, "/s/secret"); };
    found.is_incomplete = (std::erase_if(found.changes, is_hidden) > 0 && query.max_bytes > 0) ||
                          (is_excluded && overlaps(path, query.recursive, "/s/secret"));
    return found;
  }
  const UndoPlan& plan_of(const Command& command, OnConflict on_conflict = OnConflict::stop) {
    search.emplace([this](const std::string& path, const zk::ChangeQuery& query) { return page(path, query); },
                   UndoRequest{.scope = command, .on_conflict = on_conflict}, "/zookeeper", model_limits);
    EXPECT_TRUE(search->run(server.zxid));
    return search->plan();
  }

  void SetUp() override {
    put(bob,
        {"/s", "/s/secret", "/s/old", "/s/old/a", "/s/old/b", "/s/jobs", "/s/jobs/1", "/s/jobs/2", "/s/x", "/s/y"});
    server.time_ms += 60'000;
    start = server.zxid;
  }

  ModelServer server;
  std::int64_t start = 0;
  bool is_excluded = false;
  std::optional<UndoSearch> search;
};

TEST_F(UndoEvidence, the_only_copy_of_a_wholly_hidden_source_stays) {
  server.request(ann, {{"/s/out", server.get("/s/secret")}, {.path = "/s/secret"}});
  put(bob, {"/s/x"}, "later");
  for (const bool excludes : {false, true}) {
    is_excluded = excludes;
    for (const char* path : {"/s", "/s/out"}) {
      const Command command{.path = path, .to = start, .through = start + 1};
      EXPECT_EQ(plan_of(command).removals.size(), 0U) << path;
      EXPECT_FALSE(search->check_permitted());
      EXPECT_EQ(plan_of(command, OnConflict::force).removals.size(), 1U);
    }
  }
}

TEST_F(UndoEvidence, the_only_copy_stays_if_its_hidden_source_has_another_parent) {
  server.request(ann, {{"/s/old/out", server.get("/s/secret")}, {.path = "/s/secret"}});
  for (const char* path : {"/s/old", "/s/old/out"}) {
    EXPECT_EQ(plan_of({.path = path, .to = start, .through = start + 1}).removals.size(), 0U) << path;
    EXPECT_FALSE(search->check_permitted());
  }
}

TEST_F(UndoEvidence, a_hidden_change_in_another_transaction_does_not_keep_a_create) {
  put(ann, {"/s/old/new"});
  put(bob, {"/s/secret"}, "later");
  EXPECT_EQ(plan_of({.path = "/s/old", .to = start}).removals.size(), 1U);
  EXPECT_FALSE(search->plan().is_partial);
}

TEST_F(UndoEvidence, jobs_that_were_finished_before_a_delete_in_one_transaction_are_no_part_of_it) {
  server.is_admin = false;
  remove(bob, {"/s/jobs/1"});
  server.request(ann, {{.path = "/s/jobs/2"}, {.path = "/s/jobs"}});
  const Command command = newest_command();
  EXPECT_EQ(command.to, start + 1);
  EXPECT_EQ(plan_of(command).counts().creates, 2U);
}

TEST_F(UndoEvidence, a_create_that_has_to_stay_makes_the_undo_partial) {
  put(ann, {"/s/new"});
  put(bob, {"/s/new/child"});
  const UndoPlan& plan = plan_of({.path = "/s/new", .to = start, .through = start + 1});
  EXPECT_EQ(plan.counts().all(), 0U);
  EXPECT_TRUE(plan.is_partial);
}

TEST_F(UndoEvidence, a_proven_move_with_a_new_parent_goes_back_beside_an_exclusion) {
  is_excluded = true;
  server.request(ann, {{"/s/new", ModelServer::Znode{}}, {"/s/new/x", server.get("/s/x")}, {.path = "/s/x"}});
  EXPECT_EQ(plan_of({.path = "/s", .to = start}).removals.size(), 2U);
}

TEST_F(UndoEvidence, a_hidden_change_after_the_scope_does_not_keep_a_new_znode) {
  put(ann, {"/s/new"});
  const Command command = newest_command();
  remove(bob, {"/s/secret"});
  EXPECT_EQ(plan_of(command).removals.size(), 1U);
  EXPECT_TRUE(search->check_permitted());
}

TEST_F(UndoEvidence, a_distant_exclusion_is_noted_only_if_the_plan_deletes) {
  is_excluded = true;
  put(ann, {"/s/x"}, "wrong");
  plan_of(newest_command());
  EXPECT_THAT(search->doubts(), ::testing::IsEmpty());
  put(ann, {"/s/jobs/3"});
  plan_of(newest_command());
  EXPECT_THAT(search->doubts(), ::testing::ElementsAre(::testing::HasSubstr("the only copy")));
}

TEST_F(UndoEvidence, a_delete_is_not_joined_with_later_ones_elsewhere) {
  const ModelServer initial = server;
  for (const Paths& mistake : {Paths{"/s/old/a", "/s/old/b", "/s/old"}, Paths{"/s/old/a", "/s/old/b"}}) {
    for (const Paths& jobs : {Paths{"/s/jobs/1", "/s/jobs/2"}, Paths{"/s/x", "/s/y"}}) {
      server = initial;
      remove(ann, mistake);
      const std::int64_t last = server.zxid;
      remove(ann, jobs);
      const std::vector<Offer> offers = list_offers(server, "/s", {last, server.zxid});
      ASSERT_EQ(offers.size(), 2U);
      EXPECT_EQ(plan_of(offers[0].command).counts().creates, jobs.size());
      EXPECT_EQ(plan_of(offers[1].command).counts().creates, mistake.size());
    }
  }
}

TEST_F(UndoEvidence, a_copy_that_another_session_changed_before_the_delete_is_no_move) {
  put(ann, {"/s/new", "/s/new/a", "/s/new/b"});
  const ModelServer copied = server;
  for (const ModelServer::Write& edit :
       std::vector<ModelServer::Write>{{"/s/new/a", ModelServer::Znode{.data = "other"}},
                                       {"/s/new/a", ModelServer::Znode{.data = "value", .acl = 1}},
                                       {"/s/new/c", ModelServer::Znode{}},
                                       {.path = "/s/new/a"}}) {
    server = copied;
    server.request(bob, {edit});
    remove(ann, {"/s/old/a", "/s/old/b", "/s/old"});
    EXPECT_EQ(newest_command().moved_to, "");
    const Command stated{.path = "/s/old", .to = start, .session = ann, .moved_to = "/s/new"};
    EXPECT_EQ(plan_of(stated, OnConflict::force).removals.size(), 0U);
    EXPECT_EQ(search->plan().counts().creates, 3U);
  }
}

TEST_F(UndoEvidence, empty_skeletons_are_no_move) {
  put(bob, {"/s/alice", "/s/alice/inbox"}, "");
  server.time_ms += 60'000;
  put(ann, {"/s/bob", "/s/bob/inbox"}, "");
  remove(ann, {"/s/alice/inbox", "/s/alice"});
  EXPECT_EQ(plan_of(newest_command()).removals.size(), 0U);
}

TEST_F(UndoEvidence, a_resubmitted_and_finished_job_is_a_conflict_and_an_undone_replacement_is_not) {
  remove(ann, {"/s/jobs/1", "/s/jobs/2", "/s/jobs"});
  const Command command = newest_command();
  put(bob, {"/s/jobs"}, "other");
  put(bob, {"/s/jobs/1"}, "again");
  remove(bob, {"/s/jobs/1"});
  EXPECT_EQ(plan_of(command, OnConflict::skip).counts().creates, 1U);
  EXPECT_EQ(search->plan().conflicts.at(1).path, "/s/jobs/1");
  remove(bob, {"/s/jobs"});
  EXPECT_EQ(plan_of(command).counts().creates, 3U);
}

TEST_F(UndoEvidence, an_empty_successor_of_a_large_znode_is_a_conflict) {
  put(bob, {"/s/x"}, std::string(5000, 'x'));
  remove(ann, {"/s/x"});
  const Command command = newest_command();
  put(bob, {"/s/x"}, "");
  EXPECT_EQ(plan_of(command).obstacle.path, "/s/x");
}

}  // namespace
}  // namespace quorate::history::testing
