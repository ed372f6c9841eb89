// H-501 and H-508 to H-515, on short histories.

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <ranges>

#include "support/base/text.hpp"
#include "zookeeper/history/testing/undo_commands.hpp"

namespace quorate::history::testing {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// A request is written as "+/created -/deleted =/set !/acl". A create writes the znode's name, or the value after a
// colon. Each set writes a new value. The caller lacks the admin permission, unless a test says otherwise.
class UndoSituations : public ::testing::Test {
 protected:
  static constexpr std::int64_t ann = 1;
  static constexpr std::int64_t bob = 2;

  std::int64_t request(std::int64_t session, std::string_view words) {
    std::vector<ModelServer::Write> writes;
    for (const std::string_view word : split_nonempty(words, ' ')) {
      const std::string path(word.substr(1, word.find(':') - 1));
      ModelServer::State state = word.front() == '-' ? ModelServer::State() : server.get(path);
      if (word.front() == '+') {
        state = ModelServer::Znode{.data = std::string(word.substr(word.find_last_of(":/") + 1))};
      } else if (word.front() == '=') {
        state->data = std::to_string(server.zxid);
      } else if (state) {
        ++state->acl;
      }
      writes.push_back({path, state});
    }
    EXPECT_TRUE(server.request(session, writes)) << words;
    return server.zxid;
  }
  void requests(std::int64_t session, std::string_view words) {
    for (const std::string_view word : split_nonempty(words, ' ')) {
      request(session, word);
    }
  }
  void pause() { server.time_ms += 11'000; }

  [[nodiscard]] std::vector<Line> lines(const std::string& path) const {
    return list_lines(server, {.path = path, .is_recursive = true, .range = {.after = start}});
  }
  static std::vector<std::string> effects(const std::vector<Line>& listed) {
    std::vector<std::string> texts;
    std::ranges::transform(listed, std::back_inserter(texts), [](const Line& each) { return each.effect.text(); });
    return texts;
  }
  [[nodiscard]] Command offer(const std::string& path) const { return lines(path).at(0).offers.undo.value(); }

  // Plans an undo, and returns its writes as text such as "+/created -/deleted =/changed".
  std::string plan_of(const Command& command, OnConflict on_conflict = OnConflict::stop,
                      std::optional<std::int64_t> action = {}) {
    undo.emplace(server, UndoRequest{.scope = command, .action = action, .on_conflict = on_conflict}, limits);
    std::string text;
    for (const ModelServer::Write& write : undo->writes) {
      text += (!write.state ? " -" : server.get(write.path) ? " =" : " +") + write.path;
    }
    return text.empty() ? text : text.substr(1);
  }
  void apply() { ASSERT_TRUE(server.request(100 + server.zxid, undo->writes)); }
  [[nodiscard]] const UndoSearch& search() const { return undo->search(); }
  [[nodiscard]] Command whole() const { return search().surroundings().wholes.at(0).scope; }
  [[nodiscard]] std::vector<std::string> left_out() const {
    std::vector<std::string> paths;
    std::ranges::transform(search().surroundings().left_out, std::back_inserter(paths), &Surroundings::LeftOut::path);
    return paths;
  }
  [[nodiscard]] std::vector<std::string_view> conflicts() const {
    std::vector<std::string_view> paths;
    std::ranges::transform(search().plan().conflicts, std::back_inserter(paths), &UndoNote::path);
    return paths;
  }

  void SetUp() override {
    server.is_admin = false;
    server.page_changes = 3;  // Many pages end in the middle of a transaction.
    requests(3, "+/m +/m/old +/m/old/x +/m/old/x/deep +/m/old/y +/other +/secret");
    server.time_ms += 100'000;
    start = server.zxid;
  }

  ModelServer server;
  UndoLimits limits = model_limits;
  std::int64_t start = 0;
  std::optional<UndoRun> undo;
};

TEST_F(UndoSituations, an_entry_ends_at_a_pause_and_where_another_session_changes_one_of_its_znodes) {
  requests(ann, "=/m +/m/a +/m/tmp");
  requests(bob, "+/m/theirs =/other");
  requests(ann, "-/m/old/y -/m/tmp");
  request(bob, "=/m");
  request(ann, "+/m/b");
  pause();
  request(ann, "-/m/b");
  EXPECT_THAT(effects(lines("/m")), ElementsAre("deleted 1", "created 1", "created 1, changed 1",
                                                "deleted 1, created 1, changed 1, created and deleted again 1"));
}

TEST_F(UndoSituations, a_heartbeat_is_one_entry_and_is_cut_only_by_the_memory_limit) {
  request(ann, "-/m/old/y");
  for (int beat = 0; beat < 500; ++beat) {
    server.time_ms += 1000;
    request(bob, "=/other =/secret");
  }
  EXPECT_THAT(effects(lines("/")), ElementsAre("changed 2", "deleted 1"));
  const std::vector<Line> cut = list_lines(server, {.path = "/", .is_recursive = true}, 20'000);
  EXPECT_TRUE(cut.at(0).may_be_partial);
  for (std::size_t at = 1; at < cut.size(); ++at) {
    EXPECT_EQ(cut[at].last + 1, cut[at - 1].first) << "no transaction is split or lost";
  }
}

TEST_F(UndoSituations, the_history_of_one_znode_has_whole_entries_and_skips_a_busy_subtree) {
  requests(ann, "=/m/old -/m/old/y");
  for (int beat = 0; beat < 3000; ++beat) {
    server.time_ms += 1000;
    request(bob, "=/m/old/x");
  }
  EXPECT_THAT(effects(list_lines(server, {.path = "/m/old"})), ElementsAre("deleted 1, changed 1", "created 4"));
  EXPECT_LT(server.requests, 100U);
}

TEST_F(UndoSituations, a_part_of_an_entry_is_undone) {
  requests(ann, "+/m/a +/m/a/b -/m/old/x/deep -/m/old/y -/m/old/x =/m");
  const std::vector<Command> parts = lines("/m").at(0).parts;
  EXPECT_EQ(plan_of(parts.at(0)), "=/m");
  EXPECT_EQ(plan_of(parts.at(1)), "+/m/old/x +/m/old/x/deep");
  EXPECT_EQ(plan_of(parts.at(5)), "") << "the deleted znodes may have been moved there";
  plan_of(lines("/m").at(0).offers.restore.value());
  apply();
  EXPECT_EQ(plan_of(parts.at(5)), "-/m/a/b -/m/a");
}

TEST_F(UndoSituations, a_plan_names_what_the_session_did_outside_its_path_and_range) {
  request(ann, "=/secret");
  pause();
  const std::int64_t within = request(ann, "-/m/old/y");
  request(bob, "+/m/theirs");
  requests(ann, "-/m/old/x/deep =/other");
  EXPECT_EQ(plan_of({.path = "/m/old", .to = within}), "+/m/old/x/deep");
  EXPECT_THAT(left_out(), ElementsAre("/m/old/y", "/other"));
  EXPECT_THAT(search().notes(), IsEmpty());
  EXPECT_EQ(plan_of(whole()), "+/m/old/x/deep +/m/old/y =/other");
  server.kept_from = within + 1;
  EXPECT_TRUE(lines("/m/old").at(0).may_be_partial);
  plan_of(offer("/m/old"));
  EXPECT_THAT(search().notes(), ElementsAre(HasSubstr("may be only a part")));
}

TEST_F(UndoSituations, the_undo_of_a_deleted_release_leaves_its_equal_successor) {
  requests(ann, "+/m/new:x +/m/new/deep =/m -/m/old/x/deep -/m/old/x");
  EXPECT_EQ(plan_of(offer("/m/old/x")), "+/m/old/x +/m/old/x/deep");
  EXPECT_EQ(plan_of(lines("/m").at(0).offers.restore.value()), "+/m/old/x +/m/old/x/deep");
  EXPECT_EQ(plan_of(offer("/m")), "-/m/new/deep -/m/new =/m +/m/old/x +/m/old/x/deep");
}

TEST_F(UndoSituations, restoring_what_a_redeploy_has_dropped_keeps_the_new_values) {
  requests(ann, "-/m/old/x/deep -/m/old/x +/m/old/x:new");
  const Command restore = lines("/m").at(0).offers.restore.value();
  requests(bob, "+/m/old/x/deep:other -/m/old/x/deep");  // A create that was undone.
  EXPECT_EQ(plan_of(restore), "+/m/old/x/deep");
  EXPECT_THAT(conflicts(), IsEmpty());
}

TEST_F(UndoSituations, the_only_copy_stays_until_its_original_is_back) {
  const ModelServer initial = server;
  for (const char* copy : {"+/other/renamed:y", "+/other/y:edited"}) {
    for (const bool deletes_first : {false, true}) {
      server = initial;
      request(ann, deletes_first ? "-/m/old/y" : copy);
      server.time_ms += deletes_first ? 50'000 : 5'000'000;
      request(ann, deletes_first ? copy : "-/m/old/y");
      EXPECT_EQ(plan_of(offer("/other")), "") << copy;
      EXPECT_THAT(search().notes(), Contains(HasSubstr("such as /m/old/y")));
      EXPECT_TRUE(undo->is_refused);
      EXPECT_NE(plan_of(offer("/other"), OnConflict::force), "");
      plan_of(offer("/m"));
      apply();
      EXPECT_NE(plan_of(offer("/other")), "");
    }
  }
}

TEST_F(UndoSituations, a_znode_that_one_transaction_has_renamed_and_edited_stays) {
  request(ann, "+/other/new -/m/old/y");
  EXPECT_EQ(plan_of(offer("/other")), "");
  EXPECT_EQ(plan_of(whole()), "-/other/new +/m/old/y");
}

TEST_F(UndoSituations, a_copy_stays_if_it_was_edited_or_has_replaced_a_value) {
  const ModelServer initial = server;
  for (const char* words : {"+/other/n:deep -/m/old/x/deep =/other/n", "+/other/n:converted -/m/old/x/deep",
                            "+/other:deep -/m/old/x/deep"}) {
    server = initial;
    requests(ann, words);
    EXPECT_EQ(plan_of(offer("/other")), "") << words;
    plan_of(whole());
    EXPECT_FALSE(search().plan().is_partial);
  }
}

TEST_F(UndoSituations, a_copy_stays_until_the_original_that_another_session_has_deleted_is_back) {
  requests(ann, "+/m/n:y +/m/unrelated");
  const Command of_copy = offer("/m");
  request(bob, "-/m/old/y");
  EXPECT_EQ(plan_of(of_copy), "-/m/unrelated");
  EXPECT_THAT(search().notes(), Contains(HasSubstr("such as /m/old/y")));
  EXPECT_THAT(conflicts(), ElementsAre("/m/n"));
  plan_of(offer("/m"));
  apply();
  EXPECT_EQ(plan_of(of_copy), "-/m/unrelated -/m/n");
}

TEST_F(UndoSituations, a_restore_is_taken_back_although_a_worker_deletes_an_equal_value) {
  request(3, "+/other/job:y");
  request(ann, "-/other/job");
  plan_of(offer("/other"));
  apply();
  request(bob, "-/m/old/y");
  EXPECT_EQ(plan_of(offer("/other")), "-/other/job");
  EXPECT_THAT(search().notes(), IsEmpty());
}

TEST_F(UndoSituations, a_copy_with_the_same_name_or_value_is_a_conflict_whenever_the_original_was_deleted) {  // H-516
  const ModelServer initial = server;
  for (const std::string copy : {"+/other/y", "+/other/renamed:y", "+/other/y:converted", "+/other/y:", "+/other:y"}) {
    for (const bool deletes_first : {false, true}) {
      server = initial;
      request(deletes_first ? bob : ann, deletes_first ? "-/m/old/y" : copy);
      server.time_ms += 5'000'000;
      request(deletes_first ? ann : bob, deletes_first ? copy : "-/m/old/y");
      EXPECT_EQ(plan_of(offer("/other")), "") << copy;
      EXPECT_TRUE(undo->is_refused) << copy;
      plan_of(offer("/m"));
      apply();
      EXPECT_NE(plan_of(offer("/other")), "") << copy;
    }
  }
}

TEST_F(UndoSituations, a_znode_that_was_moved_away_and_back_is_a_copy) {  // H-516
  request(4, "+/other/away:y");
  request(5, "-/m/old/y");
  request(6, "+/m/old/y");
  request(7, "-/other/away");
  plan_of(offer("/m"));
  EXPECT_THAT(conflicts(), ElementsAre("/m/old/y"));
}

TEST_F(UndoSituations, common_names_and_values_and_moved_znodes_make_no_copy) {  // H-516
  requests(4, "+/secret/on:true +/secret/gone:true +/secret/empty: +/secret/file:distinctive");
  requests(bob, "-/secret/gone -/secret/empty +/m/file:distinctive -/secret/file");
  for (int job = 0; job < 10; ++job) {
    request(bob, fmt::format("+/secret/job{0}:waiting-for-a-worker +/secret/job{0}/state:{0}", job));
    request(bob, fmt::format("-/secret/job{0}/state -/secret/job{0}", job));
  }
  requests(ann, "+/other/flag:true +/other/blank: +/other/file:distinctive +/other/state:waiting-for-a-worker");
  server.page_changes = 100;
  EXPECT_EQ(plan_of(offer("/other")), "-/other/state -/other/flag -/other/file -/other/blank");
}

TEST_F(UndoSituations, an_interrupted_undo_of_equal_values_is_finished_by_a_second_run) {  // H-516
  requests(ann, "+/other/a:distinctive +/other/b:distinctive");
  const Command command = offer("/other");
  request(bob, "-/other/b");
  EXPECT_EQ(plan_of(command), "-/other/a");
}

TEST_F(UndoSituations, a_repeated_undo_is_a_conflict_once_a_client_has_used_what_it_restored) {  // H-512
  const ModelServer initial = server;
  const std::vector<std::pair<std::string, std::string>> stories{
      {"-/m/old/y", "-/m/old/y"}, {"-/m/old/y", "=/m/old/y -/m/old/y"}, {"+/m/old/y:done", "+/m/old/y:done"}};
  for (const auto& [mistake, work] : stories) {
    server = initial;
    request(ann, mistake);
    const Command command = offer("/m");
    plan_of(command);
    apply();
    requests(bob, work);
    EXPECT_EQ(plan_of(command), "") << work;
    EXPECT_THAT(conflicts(), ElementsAre("/m/old/y"));
    EXPECT_NE(plan_of(command, OnConflict::force), "");
    plan_of({.path = "/m", .to = start});
    EXPECT_EQ(undo->is_refused, mistake.starts_with('-'));
  }
}

TEST_F(UndoSituations, a_parent_that_a_client_has_created_on_demand_is_no_conflict) {
  requests(ann, "-/m/old/x/deep");
  const ModelServer begun = server;
  const Command of_child = offer("/m");
  request(ModelServer::reaper, "-/m/old/x");
  requests(bob, "+/m/old/x: +/m/old/x/theirs -/m/old/x/theirs -/m/old/x");
  EXPECT_EQ(plan_of(of_child), "+/m/old/x +/m/old/x/deep");
  EXPECT_EQ(undo->writes.at(0).state->data, "x");
  server = begun;
  request(ann, "-/m/old/x");
  const Command of_both = offer("/m");
  request(bob, "+/m/old/x:");
  plan_of(of_both);
  EXPECT_THAT(conflicts(), ElementsAre("/m/old/x")) << "without a child, it is no parent";
  request(bob, "+/m/old/x/theirs");
  EXPECT_EQ(plan_of(of_both), "=/m/old/x +/m/old/x/deep");
}

TEST_F(UndoSituations, a_successor_that_is_gone_again_below_such_a_parent_is_no_conflict) {  // H-512
  requests(ann, "-/m/old/x/deep -/m/old/x");
  const Command of_both = offer("/m");
  requests(bob, "+/m/old/x: +/m/old/x/theirs +/m/old/x/deep:afresh -/m/old/x/deep");
  EXPECT_EQ(plan_of(of_both), "=/m/old/x +/m/old/x/deep");
  requests(bob, "+/m/old/x/deep:" + undo->writes.at(1).state->data + " -/m/old/x/deep");
  plan_of(of_both);
  EXPECT_THAT(conflicts(), ElementsAre("/m/old/x/deep")) << "it was restored before, and has been consumed";
}

TEST_F(UndoSituations, only_a_hidden_delete_of_the_same_session_keeps_a_new_znode) {
  server.hidden = "/secret";
  requests(bob, "+/other/new =/secret");
  requests(ann, "+/m/out -/secret");
  for (const bool is_excluded : {false, true}) {
    server.is_excluded = is_excluded;
    EXPECT_EQ(plan_of(offer("/m")), "");
    EXPECT_FALSE(search().check_complete());
    EXPECT_EQ(plan_of(offer("/m"), OnConflict::force), "-/m/out");
    EXPECT_EQ(plan_of(offer("/other")), "-/other/new");
    EXPECT_TRUE(search().check_complete());
  }
  server.has_tokens = false;
  EXPECT_EQ(plan_of(offer("/m")), "");
}

TEST_F(UndoSituations, a_znode_above_an_exclusion_stays_only_if_it_has_hidden_children) {
  server.hidden = "/n/keys";
  server.is_excluded = true;
  request(ann, "+/n +/n/keys +/n/config");
  EXPECT_EQ(plan_of(offer("/n")), "-/n/config");
  EXPECT_FALSE(search().remainder().is_exact);
  request(bob, "-/n/keys");
  EXPECT_EQ(plan_of(offer("/n")), "-/n/config -/n");
}

TEST_F(UndoSituations, a_create_that_has_to_stay_makes_the_undo_partial) {
  request(ann, "+/m/new");
  const Command command = offer("/m");
  request(bob, "+/m/new/child");
  EXPECT_EQ(plan_of(command), "");
  EXPECT_TRUE(search().plan().is_partial);
}

TEST_F(UndoSituations, a_stated_move_deletes_nothing_but_an_equal_copy) {
  server.is_admin = true;
  requests(ann, "+/m/new:x +/m/new/deep");
  const ModelServer copied = server;
  const Command stated{.path = "/m/old/x", .to = start, .session = {.id = ann}, .moved_to = "/m/new"};
  for (const std::int64_t editor : {ann, bob}) {
    for (const char* edit : {"+/m/new/deep:same", "!/m/new/deep", "+/m/new/more", "-/m/new/deep"}) {
      server = copied;
      request(editor, edit);
      requests(ann, "-/m/old/x/deep -/m/old/x");
      EXPECT_EQ(plan_of(stated, OnConflict::force), "+/m/old/x +/m/old/x/deep") << edit;
      EXPECT_EQ(plan_of({.path = "/m", .to = start}, OnConflict::stop, server.zxid), "+/m/old/x +/m/old/x/deep");
    }
  }
  server = copied;
  requests(ann, "-/m/old/x/deep -/m/old/x");
  EXPECT_EQ(plan_of(stated), "-/m/new/deep -/m/new +/m/old/x +/m/old/x/deep");
  EXPECT_EQ(plan_of({.path = "/m", .to = start}, OnConflict::stop, server.zxid), plan_of(stated))
      << "as 0.3.0 printed it";
  request(bob, "+/m/new/theirs");
  EXPECT_EQ(plan_of(stated, OnConflict::skip), "-/m/new/deep +/m/old/x +/m/old/x/deep");
  EXPECT_THAT(conflicts(), ElementsAre("/m/new/theirs"));
}

TEST_F(UndoSituations, a_command_of_0_3_0_for_deleted_siblings_restores_them_all) {
  requests(ann, "-/m/old/x/deep =/m/old/x -/m/old/y");
  EXPECT_EQ(plan_of({.path = "/m/old", .to = start}, OnConflict::stop, server.zxid), "+/m/old/x/deep +/m/old/y");
  EXPECT_EQ(plan_of({.path = "/m/old", .to = start}, OnConflict::stop, server.zxid - 1), "=/m/old/x");
  UndoSearch wrong({.pages = pages_of(server)}, {.scope = {.path = "/other"}, .action = server.zxid}, limits);
  EXPECT_THAT(wrong.run(server.zxid).error().message, HasSubstr("is no request that has changed /other"));
}

TEST_F(UndoSituations, a_job_that_was_changed_on_its_way_and_then_finished_does_not_return) {
  request(ann, "-/m/old/y +/other/y:changed");
  const Command command = offer("/");
  request(bob, "-/other/y");
  EXPECT_EQ(plan_of(command), "");
  EXPECT_THAT(conflicts(), ElementsAre("/m/old/y"));
}

TEST_F(UndoSituations, a_resubmitted_and_finished_job_is_a_conflict_and_an_undone_replacement_is_not) {
  requests(ann, "-/m/old/x/deep -/m/old/x");
  const Command command = offer("/m");
  requests(bob, "+/m/old/x:newer +/m/old/x/deep:newer -/m/old/x/deep");
  EXPECT_EQ(plan_of(command), "");
  EXPECT_THAT(conflicts(), ElementsAre("/m/old/x", "/m/old/x/deep"));
  request(bob, "-/m/old/x");
  EXPECT_EQ(plan_of(command), "+/m/old/x +/m/old/x/deep");
}

TEST_F(UndoSituations, a_delete_with_a_long_pause_names_its_earlier_part) {
  request(ann, "-/m/old/y");
  pause();
  requests(ann, "-/m/old/x/deep -/m/old/x -/m/old");
  plan_of(offer("/m/old"));
  EXPECT_THAT(search().notes(), ElementsAre(HasSubstr("the last one is /m/old/y")));
}

TEST_F(UndoSituations, a_reaped_ancestor_returns_and_a_deleted_one_is_a_conflict) {
  request(ann, "-/m/old/x/deep");
  request(ModelServer::reaper, "-/m/old/x");
  Command command = offer("/m/old/x/deep");
  EXPECT_EQ(plan_of(command), "+/m/old/x +/m/old/x/deep");
  EXPECT_THAT(undo->ancestors, ElementsAre("/m/old/x"));
  requests(bob, "-/m/old/y -/m/old");
  EXPECT_EQ(plan_of(command, OnConflict::force), "");
  EXPECT_EQ(search().plan().obstacle.path, "/m/old");
  command.path = "/m";
  EXPECT_EQ(plan_of(command, OnConflict::skip), "");
  EXPECT_EQ(plan_of(command, OnConflict::force), "+/m/old +/m/old/x +/m/old/x/deep");
}

TEST_F(UndoSituations, a_change_that_may_be_another_sessions_is_a_conflict) {
  requests(ann, "-/m/old/x/deep -/m/old/y");
  EXPECT_EQ(plan_of({.path = "/m", .to = start, .session = {.id = ann}}), "");
  EXPECT_THAT(conflicts(), ElementsAre("/m/old/x/deep", "/m/old/y"));
}

TEST_F(UndoSituations, a_busy_path_is_read_only_near_the_scope) {
  request(ann, "=/other -/m/old/x/deep");
  const Command command = offer("/");
  limits.memory_bytes_max = 100'000;
  for (int count = 10; count < 40; ++count) {
    request(bob, "+/m/" + std::to_string(count) + ":" + std::string(10'000, 'v'));
  }
  request(ModelServer::reaper, "-/m/old/x");
  request(bob, "=/other");
  EXPECT_EQ(plan_of(command), "+/m/old/x +/m/old/x/deep");
  EXPECT_THAT(conflicts(), ElementsAre("/other"));
  EXPECT_FALSE(search().remainder().is_exact);
}

TEST_F(UndoSituations, a_plan_reads_each_change_a_fixed_number_of_times) {
  for (int count = 1000; count < 4000; ++count) {
    request(ann, "+/m/" + std::to_string(count) + ":junk");
  }
  plan_of(offer("/m"));
  EXPECT_EQ(undo->writes.size(), 3000U);
  EXPECT_LT(server.changes_read, 6U * 3000);
}

TEST_F(UndoSituations, changes_without_a_session_give_an_entry_for_each_transaction) {
  server.has_tokens = false;
  requests(ann, "-/m/old/y -/m/old/x/deep -/m/old/x -/m/old");
  EXPECT_EQ(lines("/m").size(), 4U);
  plan_of({.path = "/m/old", .to = start});
  EXPECT_THAT(search().notes(), ElementsAre(HasSubstr("names no session")));
  requests(bob, "+/m/old +/m/old/theirs +/m/old/x +/m/old/x/deep");
  const UndoOutcome outcome = search().check(server.zxid).value();
  ASSERT_EQ(outcome.remainder.groups.size(), 2U);
  EXPECT_EQ(outcome.remainder.groups[0].reason, "it was changed while the undo ran");
  EXPECT_EQ(outcome.remainder.groups[1].example, "/m/old/y");
  EXPECT_EQ(outcome.take_back.size(), 2U);
  server.is_admin = true;
  EXPECT_THAT(effects(lines("/m")), ElementsAre("created 4", "deleted 4"));
}

}  // namespace
}  // namespace quorate::history::testing
