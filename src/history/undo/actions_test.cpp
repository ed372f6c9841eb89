// H-508 to H-514, on short histories.

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>
#include <ranges>

#include "history/undo/undo_search.hpp"

namespace quorate::history {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// A tree and its history. A request is written as "+/created -/deleted =/set !/acl". All creates write the same value,
// and each set writes a new one.
class Actions : public ::testing::Test {
 protected:
  static constexpr std::int64_t reaper = 0;
  static constexpr std::int64_t ann = 1;
  static constexpr std::int64_t bob = 2;
  static constexpr std::int64_t setup = 3;

  std::int64_t request(std::int64_t session, std::string_view words, std::size_t data_bytes = 5) {
    ++zxid;
    std::int32_t ordinal = 0;
    for (const auto word : std::views::split(words, ' ')) {
      const char verb = word.front();
      const std::string path(word.begin() + 1, word.end());
      zk::Change change{.position = {zxid, ordinal++}, .time_ms = time_ms, .path = path};
      if (!hides_authors) {
        change.author = zk::Author{.session_id = (std::int64_t{1} << 56) + session};
      }
      change.before = verb == '+' ? std::nullopt : std::optional(tree.at(path));
      zk::ZnodeImage& image = tree[path];
      if (verb == '+') {
        image = {.has_data = true, .acl = {zk::AclEntry{}}, .granted = zk::permission::all, .czxid = zxid};
      }
      if (verb == '+' || verb == '=') {
        image.data.assign(data_bytes, verb == '+' ? 'v' : static_cast<char>(zxid));
        image.data_length = static_cast<std::int32_t>(data_bytes);
        image.mzxid = zxid;
      }
      image.acl.front().permissions ^= verb == '!' ? zk::permission::write : 0;
      change.after = verb == '-' ? std::nullopt : std::optional(image);
      change.type = std::map<char, zk::ChangeType>{{'+', zk::ChangeType::created},
                                                   {'-', zk::ChangeType::deleted},
                                                   {'=', zk::ChangeType::data_changed},
                                                   {'!', zk::ChangeType::acl_changed}}[verb];
      change.cause = session == reaper ? zk::ChangeCause::cleanup : zk::ChangeCause::request;
      if (!excluded || !is_within(path, *excluded)) {
        changes.push_back(change);
      }
    }
    return zxid;
  }
  void requests(std::int64_t session, std::string_view words) {
    for (const auto word : std::views::split(words, ' ')) {
      request(session, std::string_view(word.begin(), word.end()));
    }
  }

  // Returns at most three changes per page, so that many pages end in the middle of a transaction.
  zk::ChangePage page(const std::string& path, const zk::ChangeQuery& query) {
    zk::ChangePage found{.start = *query.from,
                         .next = query.backwards ? zk::Position{kept_from} : zk::Position{zxid + 1}};
    if (query.backwards ? *query.from <= zk::Position{kept_from} : query.from->zxid < kept_from) {
      found.state = zk::ChangePage::State::not_kept;
      return found;
    }
    found.is_incomplete = excluded && overlaps(path, query.recursive, *excluded);
    found.state = query.backwards && kept_from > 1 ? zk::ChangePage::State::more : zk::ChangePage::State::at_end;
    for (std::size_t at = 0; at < changes.size(); ++at) {
      const zk::Change& change = changes[query.backwards ? changes.size() - 1 - at : at];
      if ((query.recursive ? is_within(change.path, path) : change.path == path) && change.position.zxid >= kept_from &&
          (change.position < *query.from) == query.backwards) {
        found.changes.push_back(change);
      }
      if (found.changes.size() == 3) {
        found.state = zk::ChangePage::State::more;
        found.next = {change.position.zxid, change.position.ordinal + (query.backwards ? 0 : 1)};
        break;
      }
    }
    return found;
  }
  PageSource pages() {
    return [this](const std::string& path, const zk::ChangeQuery& query) { return page(path, query); };
  }

  // The action of the newest change of `path`.
  Action action_of(const std::string& path) {
    finder.emplace(pages(), limits);
    const auto newest = std::ranges::find(changes.rbegin(), changes.rend(), path, &zk::Change::path);
    return finder->find(path, newest->position.zxid).value();
  }
  // Plans an undo, and returns its writes as text such as "+/created -/deleted".
  std::string plan_of(const UndoScope& scope, OnConflict on_conflict = OnConflict::stop,
                      std::optional<std::int64_t> anchor = {}) {
    search.emplace(pages(), UndoRequest{.scope = scope, .action = anchor, .on_conflict = on_conflict}, "/zookeeper",
                   limits);
    EXPECT_TRUE(search->run(zxid));
    std::string text;
    for (const std::vector<UndoAction>* actions : {&search->plan().removals, &search->plan().writes}) {
      for (const UndoAction& action : *actions) {
        const char* const verb = !action.target ? " -" : !action.present ? " +" : action.sets_acl ? " !" : " =";
        text += action.is_shown() ? verb + std::string(action.path) : "";
      }
    }
    return text.empty() ? text : text.substr(1);
  }
  std::vector<std::string> left_out() {
    std::vector<std::string> paths;
    std::ranges::transform(search->left_out(), std::back_inserter(paths), &UndoSearch::LeftOut::path);
    return paths;
  }
  std::vector<std::string_view> conflicts() {
    std::vector<std::string_view> paths;
    std::ranges::transform(search->plan().conflicts, std::back_inserter(paths), &UndoNote::path);
    return paths;
  }

  void SetUp() override {
    requests(setup, "+/m +/m/old +/m/old/x +/m/old/x/deep +/m/old/y +/other");
    time_ms += 60'000;
  }

  UndoLimits limits{.memory_bytes_max = 1U << 30, .changes_max = 1000};
  std::optional<std::string> excluded;
  std::int64_t zxid = 10;
  std::int64_t time_ms = 1000;
  std::int64_t kept_from = 1;
  bool hides_authors = false;
  std::map<std::string, zk::ZnodeImage> tree;
  std::vector<zk::Change> changes;
  std::optional<ActionFinder> finder;
  std::optional<UndoSearch> search;
};

TEST_F(Actions, a_transaction_is_undone_whole_and_alone) {
  const std::int64_t before = request(ann, "=/m/old/y");
  request(ann, "=/m/old/x =/other");
  request(bob, "+/m/theirs");
  EXPECT_EQ(plan_of(action_of("/other").scope), "=/m/old/x =/other");
  EXPECT_EQ(plan_of({.path = "/other", .to = before}), "=/other");
  EXPECT_THAT(left_out(), ElementsAre("/m/old/x"));
  EXPECT_EQ(search->cut_actions().at(0).whole.path, "/");
}

TEST_F(Actions, a_recursive_delete_is_found_from_any_of_its_znodes) {
  for (const bool is_hidden : {false, true}) {
    hides_authors = is_hidden;
    request(ann, "-/m/old/y");
    requests(bob, "+/m/theirs -/m/theirs =/other");
    requests(ann, "-/m/old/x/deep -/m/old/x -/m/old");
    for (const char* path : {"/m/old/y", "/m/old/x/deep", "/m/old"}) {
      EXPECT_EQ(plan_of(action_of(path).scope), "+/m/old +/m/old/x +/m/old/x/deep +/m/old/y") << path;
    }
    time_ms += 60'000;
    requests(setup, "+/m/old +/m/old/x +/m/old/x/deep +/m/old/y");
    time_ms += 60'000;
  }
}

TEST_F(Actions, two_recursive_deletes_stay_two) {
  requests(ann, "-/m/old/y -/m/old/x/deep -/m/old/x");
  EXPECT_EQ(action_of("/m/old/x/deep").summary(), "a delete of 2 znodes within /m/old/x");
  EXPECT_EQ(plan_of(action_of("/m/old/y").scope), "+/m/old/y");
  EXPECT_THAT(left_out(), ElementsAre("/m/old/x"));
  EXPECT_THAT(search->doubts(), ElementsAre(HasSubstr("would be the deletes within /m/old by session")));
}

TEST_F(Actions, a_create_within_the_subtree_ends_a_delete_and_the_plan_names_the_rest) {
  hides_authors = true;
  requests(bob, "-/other -/m/old/y +/m/old/job");
  requests(ann, "-/m/old/job -/m/old/x/deep -/m/old/x -/m/old");
  EXPECT_EQ(plan_of(action_of("/m/old").scope), "+/m/old +/m/old/job +/m/old/x +/m/old/x/deep");
  EXPECT_THAT(left_out(), ElementsAre("/m/old/y"));
}

TEST_F(Actions, a_plan_names_the_siblings_that_hidden_authors_have_deleted) {
  hides_authors = true;
  requests(ann, "-/other -/m/old/x/deep -/m/old/x -/m/old/y");
  EXPECT_EQ(plan_of(action_of("/m/old/y").scope), "+/m/old/y");
  EXPECT_THAT(left_out(), ElementsAre("/m/old/x"));
}

TEST_F(Actions, a_point_within_a_delete_is_named) {
  const std::int64_t within = request(ann, "-/m/old/y");
  requests(ann, "-/m/old/x/deep -/m/old/x -/m/old");
  EXPECT_EQ(plan_of({.path = "/m", .to = within}), "+/m/old +/m/old/x +/m/old/x/deep");
  EXPECT_THAT(left_out(), ElementsAre("/m/old/y"));
  kept_from = within + 1;
  EXPECT_TRUE(action_of("/m/old").may_be_partial);
}

TEST_F(Actions, a_recursive_acl_change_is_one_in_either_order) {
  for (const char* order :
       {"!/m/old/y !/m/old/x/deep !/m/old/x !/m/old", "!/m/old !/m/old/x !/m/old/x/deep !/m/old/y"}) {
    requests(ann, order);
    for (const char* path : {"/m/old", "/m/old/x", "/m/old/y"}) {
      EXPECT_EQ(action_of(path).summary(), "an ACL change of 4 znodes within /m/old") << order << " " << path;
    }
    time_ms += 60'000;
  }
}

TEST_F(Actions, a_move_in_one_transaction_goes_back) {
  const std::int64_t moved = request(ann, "+/m/new +/m/new/deep -/m/old/x/deep -/m/old/x");
  EXPECT_EQ(action_of("/m/new").summary(), "a move of /m/old/x to /m/new");
  EXPECT_EQ(plan_of(action_of("/m/new").scope), "-/m/new/deep -/m/new +/m/old/x +/m/old/x/deep");
  EXPECT_EQ(plan_of({.path = "/m/new", .to = moved - 1}), "-/m/new/deep -/m/new");
  EXPECT_THAT(left_out(), ElementsAre("/m/old/x"));
}

TEST_F(Actions, a_move_in_several_requests_goes_back_without_other_peoples_znodes) {
  request(ann, "+/m/new +/m/new/x");
  request(bob, "+/m/theirs");
  request(ann, "+/m/new/x/deep +/m/new/y");
  request(ann, "-/m/old/y -/m/old/x/deep");
  request(bob, "+/m/more");
  request(ann, "-/m/old/x -/m/old");
  for (const char* path : {"/m/new", "/m/new/y", "/m/old/y", "/m/old"}) {
    EXPECT_EQ(plan_of(action_of(path).scope),
              "-/m/new/y -/m/new/x/deep -/m/new/x -/m/new +/m/old +/m/old/x +/m/old/x/deep +/m/old/y")
        << path;
  }
}

TEST_F(Actions, a_large_move_is_found_beside_its_new_source_and_an_older_subtree_of_the_same_shape) {
  hides_authors = true;
  request(bob, "+/a +/a/x", 300'000);
  request(bob, "+/s +/s/x", 300'000);
  request(ann, "+/t", 300'000);
  request(bob, "+/t/theirs");
  request(bob, "-/t/theirs");
  request(ann, "+/t/x", 300'000);
  request(ann, "-/s/x -/s");
  for (const char* path : {"/t", "/t/x", "/s"}) {
    EXPECT_EQ(plan_of(action_of(path).scope), "-/t/x -/t +/s +/s/x") << path;
    EXPECT_THAT(search->doubts(), ElementsAre(HasSubstr("names no session")));
  }
}

TEST_F(Actions, a_plan_names_the_delete_of_a_move_that_is_not_recognized) {
  for (const bool is_hidden : {false, true}) {
    hides_authors = is_hidden;
    request(ann, "+/m/new", 77);
    request(ann, "=/other");
    tree.at("/m/old/y").data_length = 77;
    request(ann, "-/m/old/y");
    EXPECT_EQ(plan_of(action_of("/m/new").scope), "-/m/new");
    EXPECT_THAT(left_out(), ::testing::Contains("/m/old/y")) << is_hidden;
    time_ms += 60'000;
    requests(setup, "-/m/new +/m/old/y");
    time_ms += 60'000;
  }
}

TEST_F(Actions, a_late_create_by_a_hidden_author_is_not_part_of_a_copy) {
  hides_authors = true;
  request(ann, "+/copy +/copy/a", 300'000);
  request(ann, "+/copy/b", 600'000);
  time_ms += 1000;
  request(bob, "+/copy/theirs");
  EXPECT_EQ(action_of("/copy").summary(), "a copy with 3 changes within /copy");
}

TEST_F(Actions, a_plan_that_deletes_under_a_chroot_says_what_it_cannot_see) {
  UndoSearch inside(pages(), {.scope = {.path = "/m", .to = request(ann, "+/m/new") - 1}}, "",
                    {.memory_bytes_max = 1U << 30, .changes_max = 1000});
  ASSERT_TRUE(inside.run(zxid));
  EXPECT_THAT(inside.doubts(), ElementsAre(HasSubstr("outside the chroot")));
}

TEST_F(Actions, what_a_session_did_just_before_is_not_part_of_its_delete) {
  requests(ann, "+/a +/a/x +/b +/b/x -/a/x -/a");
  EXPECT_EQ(plan_of(action_of("/a").scope), "+/a +/a/x");
  EXPECT_EQ(plan_of(action_of("/b/x").scope), "-/b/x");
}

TEST_F(Actions, a_copy_goes_on_after_a_full_request) {
  request(ann, "+/copy +/copy/a", 300'000);
  request(ann, "+/copy/b", 600'000);
  request(ann, "+/copy/c +/copy/d");
  request(ann, "+/copy/later");
  for (const char* path : {"/copy", "/copy/b", "/copy/d"}) {
    EXPECT_EQ(action_of(path).summary(), "a copy with 5 changes within /copy") << path;
  }
}

TEST_F(Actions, an_undo_of_one_change_leaves_the_subtree_alone_and_sees_a_later_change) {
  hides_authors = true;
  request(ann, "=/m");
  request(bob, "+/m/theirs");
  const UndoScope scope = action_of("/m").scope;
  EXPECT_EQ(plan_of(scope), "=/m");
  EXPECT_THAT(conflicts(), IsEmpty());
  request(bob, "=/m");
  plan_of(scope);
  EXPECT_THAT(conflicts(), ElementsAre("/m"));
}

TEST_F(Actions, a_stated_move_deletes_nothing_but_an_equal_copy) {  // H-511
  const std::int64_t before = zxid;
  requests(ann, "+/m/new +/m/new/deep +/m/new/more -/m/old/x/deep -/m/old/x");
  EXPECT_EQ(plan_of({.path = "/m/old/x", .to = before, .moved_to = "/m/new"}, OnConflict::force),
            "+/m/old/x +/m/old/x/deep");
  EXPECT_EQ(search->remainder().total, 3U);
  EXPECT_EQ(plan_of({.path = "/m", .to = before}, OnConflict::stop, zxid), "+/m/old/x +/m/old/x/deep")
      << "as 0.3.0 printed it";
}

TEST_F(Actions, a_child_that_was_added_to_a_moved_subtree_is_a_conflict) {  // H-511
  request(ann, "+/m/new +/m/new/deep -/m/old/x/deep -/m/old/x");
  request(bob, "+/m/new/theirs");
  EXPECT_EQ(plan_of(action_of("/m/new").scope, OnConflict::skip), "-/m/new/deep +/m/old/x +/m/old/x/deep");
  EXPECT_THAT(conflicts(), ElementsAre("/m/new/theirs"));
}

TEST_F(Actions, a_job_that_was_changed_on_its_way_and_then_finished_does_not_return) {  // H-512
  request(ann, "-/m/old/y +/other/y", 9);
  request(bob, "-/other/y");
  EXPECT_EQ(plan_of(action_of("/m/old/y").scope), "");
  EXPECT_THAT(conflicts(), ElementsAre("/m/old/y"));
}

TEST_F(Actions, a_command_of_0_3_0_for_deleted_siblings_restores_them_all) {  // H-510
  const std::int64_t before = zxid;
  requests(ann, "-/m/old/x/deep =/m/old/x -/m/old/y");
  EXPECT_EQ(plan_of({.path = "/m/old", .to = before}, OnConflict::stop, zxid), "+/m/old/x/deep +/m/old/y");
  EXPECT_EQ(plan_of({.path = "/m/old", .to = before - 1}, OnConflict::stop, zxid), "+/m/old/y");
}

TEST_F(Actions, a_delete_with_a_long_pause_names_its_earlier_part) {  // H-514
  request(ann, "-/m/old/y");
  time_ms += 60'000;
  requests(ann, "-/m/old/x/deep -/m/old/x");
  tree.at("/m/old").counter = 2;
  request(ann, "-/m/old");
  plan_of(action_of("/m/old").scope);
  EXPECT_THAT(search->doubts(), ElementsAre(HasSubstr("the last one is /m/old/y")));
}

TEST_F(Actions, a_reaped_ancestor_returns_and_a_deleted_one_is_a_conflict) {  // H-513
  request(ann, "-/m/old/x/deep");
  request(reaper, "-/m/old/x");
  UndoScope scope = action_of("/m/old/x/deep").scope;
  EXPECT_EQ(plan_of(scope), "+/m/old/x +/m/old/x/deep");
  EXPECT_THAT(search->plan().ancestors, ElementsAre("/m/old/x"));
  requests(bob, "-/m/old/y -/m/old");
  EXPECT_EQ(plan_of(scope, OnConflict::force), "");
  EXPECT_EQ(search->plan().obstacle.path, "/m/old");
  scope.path = "/m";
  EXPECT_EQ(plan_of(scope, OnConflict::skip), "");
  EXPECT_EQ(plan_of(scope, OnConflict::force), "+/m/old +/m/old/x +/m/old/x/deep");
}

TEST_F(Actions, the_only_copy_of_an_excluded_znode_stays) {  // H-513
  excluded = "/m/old/x/deep";
  request(ann, "+/m/new +/m/new/deep -/m/old/x/deep -/m/old/x");
  EXPECT_EQ(plan_of(action_of("/m/new").scope), "+/m/old/x");
  EXPECT_FALSE(search->remainder().is_exact);
  excluded = "/n/keys";
  request(bob, "+/n +/n/keys +/n/config");
  EXPECT_EQ(plan_of(action_of("/n").scope), "-/n/config");
}

TEST_F(Actions, a_change_that_may_be_another_sessions_is_a_conflict) {  // H-512
  requests(ann, "-/m/old/x/deep -/m/old/x");
  const UndoScope scope = action_of("/m/old/x").scope;
  changes[changes.size() - 2].author.reset();
  EXPECT_EQ(plan_of(scope), "+/m/old/x");
  EXPECT_THAT(conflicts(), ElementsAre("/m/old/x/deep"));
  EXPECT_EQ(plan_of(action_of("/m/old/x").scope), "+/m/old/x +/m/old/x/deep");
}

TEST_F(Actions, a_busy_path_is_read_only_near_the_scope) {  // H-514
  request(ann, "=/other -/m/old/x/deep");
  const UndoScope scope = action_of("/other").scope;
  limits.memory_bytes_max = 100'000;
  for (int count = 0; count < 30; ++count) {
    request(bob, "+/m/" + std::to_string(count), 10'000);
  }
  request(reaper, "-/m/old/x");
  request(bob, "=/other");
  EXPECT_EQ(plan_of(scope), "+/m/old/x +/m/old/x/deep");
  EXPECT_THAT(conflicts(), ElementsAre("/other"));
  EXPECT_FALSE(search->remainder().is_exact);
}

TEST_F(Actions, the_result_is_read_from_the_history) {  // H-514
  hides_authors = true;
  requests(ann, "-/m/old/y -/m/old/x/deep -/m/old/x -/m/old");
  plan_of(action_of("/m/old").scope);
  requests(bob, "+/m/old +/m/old/theirs +/m/old/x +/m/old/x/deep");
  const UndoOutcome outcome = search->check(zxid).value();
  ASSERT_EQ(outcome.remainder.groups.size(), 2U);
  EXPECT_EQ(outcome.remainder.groups[0].reason, "it was changed while the undo ran");
  EXPECT_EQ(outcome.remainder.groups[1].example, "/m/old/y");
  EXPECT_EQ(plan_of(outcome.take_back.at(0)), "-/m/old/x/deep -/m/old/x");
  EXPECT_EQ(plan_of(outcome.take_back.at(1)), "");
}

TEST_F(Actions, a_zxid_of_another_subtree_is_refused) {
  UndoSearch wrong(pages(), {.scope = {.path = "/m"}, .action = request(ann, "=/other")}, "", {.changes_max = 1000});
  EXPECT_THAT(wrong.run(zxid).error().message, HasSubstr("is no request that has changed /m"));
}

}  // namespace
}  // namespace quorate::history
