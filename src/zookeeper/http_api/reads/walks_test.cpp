#include "zookeeper/http_api/reads/walks.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <optional>
#include <string>
#include <vector>

#include "zookeeper/http_api/reads/child_page.hpp"
#include "zookeeper/tree/testing/ticking_tree.hpp"

namespace quorate::http_api {
namespace {

struct StoppedClock final : Clock {
  [[nodiscard]] MonoTime now() const override { return {}; }
};

class Walks : public tree::TickingTree {
 protected:
  Walks() : TickingTree(1) {
    add("/p");
    for (int number = 1999; number >= 1000; --number) {
      add(fmt::format("/p/{}", number));
    }
  }
  void add(const std::string& path) {
    ASSERT_EQ(tree.create(next(), {.path = path, .data = "", .acl = tree::open_list}).status, tree::Status::ok);
  }
  void drop(const std::string& path) { ASSERT_EQ(tree.remove(next(), {.path = path}).status, tree::Status::ok); }
  // Runs the shortest possible slice, which ends at the first check of the clock.
  bool slice(TreeWalk& walk) {
    const StoppedClock clock;
    SliceTimer timer(clock, clock.now());
    return walk.advance(tree, timer);
  }
  int finish(TreeWalk& walk) {
    int pauses = 0;
    while (slice(walk)) {
      ++pauses;
    }
    return pauses;
  }
  // The child at which a search of /p has paused, as long as it has not restarted.
  static std::string position_of(const TreeSearch& search) { return fmt::format("/p/{}", 2000 - search.visits()); }
  const PinnedView& view_of(const std::string& path) {
    pin = past.pin({.root = path, .depth = ReadExtent::Depth::children}, tree.last_zxid());
    return view.emplace(*pin, anyone);
  }

  const Caller anyone{};
  PastStates past;
  PastStates::Pin pin;
  std::optional<PinnedView> view;
};

TEST_F(Walks, AListIsScannedInSlicesAndSorted) {
  ListScan scan(view_of("/p"), "1500", 2);
  EXPECT_GE(finish(scan), 10);
  EXPECT_EQ(std::vector(scan.names().begin(), scan.names().end()), (std::vector<std::string>{"1501", "1502"}));
  EXPECT_TRUE(scan.first_left_out() && scan.is_complete());
}

TEST_F(Walks, LongNamesEndAPageWithoutLeavingAGap) {
  add("/q");
  for (const std::string& name : {std::string(600'000, 'b'), std::string(600'000, 'a'), std::string("c")}) {
    add("/q/" + name);
  }
  ListScan scan(view_of("/q"), "", 100);
  finish(scan);
  ASSERT_EQ(scan.names().size(), 1U);
  EXPECT_EQ(scan.names().begin()->front(), 'a');
  EXPECT_TRUE(scan.first_left_out());
}

TEST_F(Walks, NothingIsSkippedWhenThePositionIsCreatedAnew) {
  TreeSearch search("/p", {}, "1", false, 1000);
  ASSERT_TRUE(slice(search));
  drop(position_of(search));
  add(position_of(search));
  finish(search);
  EXPECT_EQ(search.matches().size(), 1000U);
  EXPECT_TRUE(search.is_complete());
}

TEST_F(Walks, AWalkThatAlwaysLosesItsPositionEndsIncomplete) {
  TreeSearch search("/p", {}, "1", false, 1000);
  int pauses = 0;
  for (; slice(search); ++pauses) {
    drop(search.matches().back().path);
  }
  EXPECT_EQ(pauses, TreeWalk::restarts_max + 1);
  EXPECT_FALSE(search.is_complete());
}

TEST_F(Walks, AnAclThatChangesDuringAPauseApplies) {
  TreeSearch search("/p", {}, "x", false, 10);
  ASSERT_TRUE(slice(search));
  const std::vector<tree::AclEntry> closed{{tree::permission::write, {"world", "anyone"}}};
  ASSERT_EQ(tree.set_acl(next(), {.path = "/p", .acl = closed}).status, tree::Status::ok);
  finish(search);
  EXPECT_EQ(search.status(), tree::Status::no_auth);
}

}  // namespace
}  // namespace quorate::http_api
