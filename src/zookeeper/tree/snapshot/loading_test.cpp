// What loading refuses (I-303), and what snapshots leave out and keep.

#include <cstdint>
#include <functional>
#include <gtest/gtest.h>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "support/base/prng.hpp"
#include "support/base/testing/backwards.hpp"
#include "zookeeper/tree/snapshot/snapshot_checker.hpp"
#include "zookeeper/tree/testing/ticking_tree.hpp"

namespace quorate::tree {
namespace {

const std::vector<AclEntry> read_list{{1, {"world", "anyone"}}};

class LoadingTest : public TickingTree {
 protected:
  LoadingTest() : TickingTree(9) {
    create("/a");
    create("/a/b");
    create("/a/b/c");
    create("/a/e", CreateMode::ephemeral);
    create("/r", CreateMode::persistent, read_list);
  }
  Status create(std::string_view path, CreateMode mode = CreateMode::persistent, AclView acl = open_list) {
    return tree.create(next(), {.path = path, .data = "data", .acl = acl, .mode = mode}).status;
  }
  // A whole snapshot at once; the views in it live until the next change.
  std::vector<SnapshotItem> take() {
    std::vector<SnapshotItem> items;
    tree.begin_snapshot([&](const SnapshotItem& item) { items.push_back(item); });
    while (!tree.step_snapshot(3)) {
    }
    return items;
  }
  static Result<Tree> load(const std::vector<SnapshotItem>& items, const Executor& executor = {}) {
    Tree loaded = Tree::for_loading();
    for (const SnapshotItem& item : items) {
      if (Result<void> result = loaded.load(item); !result) {
        return std::unexpected(result.error());
      }
    }
    if (Result<void> result = loaded.finish_loading(executor); !result) {
      return std::unexpected(result.error());
    }
    return loaded;
  }
  static Result<void> check(const std::vector<SnapshotItem>& items) {
    SnapshotChecker checker;
    for (Result<bool> goes_on = true; !goes_on || *goes_on; goes_on = checker.end_pass()) {
      if (!goes_on) {
        return std::unexpected(goes_on.error());
      }
      for (const SnapshotItem& item : items) {
        if (Result<void> taken = checker.take(item); !taken) {
          return taken;
        }
      }
    }
    return {};
  }
  static ZnodeImage& image(std::vector<SnapshotItem>& items, std::string_view name) {
    for (SnapshotItem& item : items) {
      if (auto* found = std::get_if<ZnodeImage>(&item); found != nullptr && found->name == name) {
        return *found;
      }
    }
    ADD_FAILURE() << "no image of " << name;
    return std::get<ZnodeImage>(items.front());
  }
  static void erase(std::vector<SnapshotItem>& items, const std::function<bool(const SnapshotItem&)>& which) {
    std::erase_if(items, which);
  }
};

struct Damage {
  std::string_view complaint;
  std::function<void(std::vector<SnapshotItem>&)> inflict;
};

// The views of a snapshot's items point into the tree's memory.
TEST_F(LoadingTest, a_flipped_bit_is_found_by_a_snapshot_and_by_a_check) {
  const std::vector<SnapshotItem> items = take();
  std::vector<const char*> places;
  for (const SnapshotItem& item : items) {
    if (const auto* znode = std::get_if<ZnodeImage>(&item); znode != nullptr && znode->name == "b") {
      places = {znode->name.data(), znode->data.data()};
    }
  }
  ASSERT_EQ(places.size(), 2U);
  for (const bool is_snapshot : {false, true}) {
    for (const std::size_t place : {0U, 1U}) {
      Tree copy = *load(items);
      copy.begin_snapshot([&](const SnapshotItem& item) {
        if (const auto* znode = std::get_if<ZnodeImage>(&item); znode != nullptr && znode->name == "b") {
          places = {znode->name.data(), znode->data.data()};
        }
      });
      ASSERT_TRUE(copy.step_snapshot(1000) && copy.is_intact());
      *const_cast<char*>(places[place]) ^= 1;  // NOLINT(cppcoreguidelines-pro-type-const-cast)
      if (is_snapshot) {
        copy.begin_snapshot([](const SnapshotItem&) {});
      }
      ASSERT_TRUE(is_snapshot ? copy.step_snapshot(1000) : copy.step_check(1000));
      EXPECT_FALSE(copy.is_intact());
    }
  }
}

TEST_F(LoadingTest, a_check_sees_one_instant_and_gives_way_to_a_snapshot) {
  for (int number = 0; !tree.step_check(1); ++number) {
    ASSERT_EQ(create("/a/b/n" + std::to_string(number)), Status::ok);
    ASSERT_TRUE(tree.create_session(next(), NodeId{1}, 4000, {}));
  }
  EXPECT_FALSE(tree.step_check(1) || tree.snapshot_running());
  EXPECT_TRUE(load(take()));
  EXPECT_TRUE(tree.is_intact());
}

TEST_F(LoadingTest, refuses_what_does_not_hold_together) {  // I-303.
  const std::vector<Damage> damages{
      {"no state record", [](auto& items) { items.erase(items.begin()); }},
      {"two state records", [](auto& items) { items.push_back(items.front()); }},
      {"as many znodes", [](auto& items) { items.pop_back(); }},
      {"as many znodes", [](auto& items) { std::get<StateImage>(items[0]).znodes += 1; }},
      {"ACL 1 is doubled", [](auto& items) { items.push_back(AclImage{.id = AclId{1}, .acl = read_list}); }},
      {"unknown ACL", [](auto& items) { image(items, "b").acl = AclId{77}; }},
      {"no parent", [](auto& items) { image(items, "c").parent = Slot{999'999}; }},
      {"wrong key", [](auto& items) { image(items, "c").key += 1; }},
      {"wrong key", [](auto& items) { image(items, "c").name = "d"; }},
      {"wrong key", [](auto& items) { image(items, "c").parent = image(items, "a").slot; }},
      {"wrong key", [](auto& items) { image(items, "").key += 1; }},
      {"wrong key", [](auto& items) { std::get<StateImage>(items[0]).hash_secret += 1; }},
      {"one slot", [](auto& items) { image(items, "c").slot = image(items, "r").slot; }},
      {"two roots",
       [](auto& items) {
         items.push_back(image(items, ""));
         std::get<ZnodeImage>(items.back()).slot = Slot{900};
         std::get<ZnodeImage>(items.back()).parent = Slot{900};
         std::get<StateImage>(items[0]).znodes += 1;
       }},
      {"impossible name", [](auto& items) { image(items, "c").name = "c/d"; }},
      {"impossible name", [](auto& items) { image(items, "c").name = ""; }},
      {"one name",
       [](auto& items) {
         items.push_back(image(items, "c"));
         std::get<ZnodeImage>(items.back()).slot = Slot{900};
         std::get<StateImage>(items[0]).znodes += 1;
       }},
      {"newer than", [](auto& items) { image(items, "c").mzxid = Zxid{1000}; }},
      {"newer than", [](auto& items) { image(items, "c").czxid = Zxid{20}; }},
      {"no session", [](auto& items) { image(items, "e").owner += 1; }},
      {"ephemeral has children", [this](auto& items) { image(items, "b").owner = raw(session); }},
      {"session",
       [](auto& items) {
         for (std::size_t i = 0; i < items.size(); ++i) {
           if (std::holds_alternative<SessionImage>(items[i])) {
             items.push_back(items[i]);
             return;
           }
         }
       }},
      {"digest", [](auto& items) { image(items, "c").data = "dato"; }},
      {"digest", [](auto& items) { image(items, "c").version += 1; }},
      {"digest", [](auto& items) { image(items, "c").acl = image(items, "r").acl; }},
      {"digest", [](auto& items) { std::get<StateImage>(items[0]).last_time = WallTime{5}; }},
      {"digest", [](auto& items) { std::get<StateImage>(items[0]).switches.skip_acl = true; }},
  };
  const std::vector<SnapshotItem> whole = take();
  ASSERT_TRUE(load(whole) && check(whole));
  for (const Damage& damage : damages) {
    SCOPED_TRACE(damage.complaint);
    std::vector<SnapshotItem> items = whole;
    damage.inflict(items);
    const Result<void> checked = check(items);
    ASSERT_FALSE(checked);
    EXPECT_TRUE(checked.error().message.contains(damage.complaint)) << checked.error().message;
    for (const Executor& executor : {Executor{}, backwards}) {
      const Result<Tree> loaded = load(items, executor);
      ASSERT_FALSE(loaded);
      EXPECT_EQ(loaded.error().code, ErrorCode::corrupt);
      EXPECT_NE(loaded.error().message.find(damage.complaint), std::string::npos) << loaded.error().message;
    }
  }
}

TEST_F(LoadingTest, the_checker_agrees_with_loading_on_shuffled_and_mixed_up_items) {  // I-303
  const std::vector<SnapshotItem> whole = take();
  Prng prng(1);
  std::size_t accepted = 0;
  for (int round = 0; round < 3000; ++round) {
    std::vector<SnapshotItem> items = whole;
    for (std::size_t at = 1; at < items.size(); ++at) {
      std::swap(items[at], items[prng.below(at + 1)]);
    }
    auto* one = std::get_if<ZnodeImage>(&items[prng.below(items.size())]);
    const auto* other = std::get_if<ZnodeImage>(&items[prng.below(items.size())]);
    if (one != nullptr && other != nullptr) {
      one->slot = prng.chance(1, 6) ? Slot{77'777} : one->slot;
      one->parent = prng.chance(1, 6) ? other->slot : one->parent;
      one->name = prng.chance(1, 6) ? other->name : one->name;
      one->key = prng.chance(1, 6) ? other->key : one->key;
      one->owner = prng.chance(1, 6) ? other->owner : one->owner;
      one->pzxid = prng.chance(1, 6) ? other->pzxid : one->pzxid;
    }
    ASSERT_EQ(check(items).has_value(), load(items).has_value()) << round;
    accepted += check(items) ? 1U : 0U;
  }
  EXPECT_GT(accepted, 300U);
  EXPECT_LT(accepted, 2700U);
}

TEST_F(LoadingTest, a_big_tree_is_put_together_from_many_stretches) {
  constexpr int parents = 200;
  constexpr int children = 100;
  for (int parent = 0; parent < parents; ++parent) {
    const std::string path = "/a/b/" + std::to_string(parent);
    ASSERT_EQ(create(path), Status::ok);
    for (int child = 0; child < children; ++child) {
      ASSERT_EQ(create(path + "/" + std::to_string(child)), Status::ok);
    }
  }
  std::vector<SnapshotItem> items = take();
  for (const Executor& executor : {Executor{}, backwards}) {
    const Result<Tree> loaded = load(items, executor);
    ASSERT_TRUE(loaded) << loaded.error().message;
    EXPECT_EQ(loaded->recompute_digest(), tree.digest());
    EXPECT_EQ(loaded->znode_count(), tree.znode_count());
    EXPECT_EQ(loaded->approximate_data_size(), tree.approximate_data_size());
    EXPECT_EQ(loaded->count_descendants("/a"), tree.count_descendants("/a"));
    EXPECT_EQ(loaded->find("/a/b/199/99")->stat, tree.find("/a/b/199/99")->stat);
  }
  // The last stretch is judged like the first.
  image(items, "199").key += 1;
  ASSERT_FALSE(load(items, backwards));
}

TEST_F(LoadingTest, a_loaded_tree_knows_its_quota_roots) {
  for (const std::string_view path :
       {"/zookeeper/quota/a", "/zookeeper/quota/a/zookeeper_limits", "/zookeeper/quota/a/zookeeper_stats"}) {
    ASSERT_EQ(create(path), Status::ok);
  }
  Result<Tree> loaded = load(take());
  ASSERT_TRUE(loaded);
  tree = std::move(*loaded);
  ASSERT_EQ(create("/a/x"), Status::ok);
  EXPECT_EQ(tree.find("/zookeeper/quota/a/zookeeper_stats")->data, "count=5,bytes=20");
}

TEST_F(LoadingTest, what_goes_or_changes_first_is_written_first) {  // Design chapter 7, R-601, K-107, SNAP-06.
  std::vector<std::string> names;
  std::string data_of_b;
  std::size_t sessions = 0;
  const auto write = [&](const SnapshotItem& item) {
    if (const auto* znode = std::get_if<ZnodeImage>(&item)) {
      names.emplace_back(znode->name);
      data_of_b = znode->name == "b" ? std::string(znode->data) : data_of_b;
    } else if (const auto* one = std::get_if<SessionImage>(&item)) {
      sessions += 1;
      EXPECT_EQ(one->generation, 1U);
    }
  };
  tree.begin_snapshot(write);
  EXPECT_TRUE(names.empty());
  ASSERT_EQ(tree.set_data(next(), {.path = "/a/b", .data = "changed", .version = -1}).status, Status::ok);
  EXPECT_EQ(names, (std::vector<std::string>{"b"}));
  EXPECT_EQ(data_of_b, "data");
  ASSERT_EQ(tree.resume_session(next(), session, {}, NodeId{2}, 5000), Status::ok);
  EXPECT_EQ(sessions, 1U);
  ASSERT_EQ(tree.close_session(next(), session), Status::ok);  // Takes /a/e with it, which touches /a.
  EXPECT_EQ(names, (std::vector<std::string>{"b", "e", "a"}));
  EXPECT_EQ(sessions, 1U);
  ASSERT_TRUE(tree.create_session(next(), NodeId{1}, 4000, {}));
  while (!tree.step_snapshot(1)) {
  }
  EXPECT_EQ(sessions, 1U);
  EXPECT_EQ(names.size(), 9U);  // Each once: four of a fresh store, four persistent ones, the ephemeral.
  EXPECT_FALSE(tree.snapshot_running());
}

TEST_F(LoadingTest, the_length_of_a_sessions_ephemeral_paths_survives_rollbacks_and_loading) {
  ASSERT_EQ(create("/a/b/long", CreateMode::ephemeral), Status::ok);
  const std::size_t expected = std::string_view("/a/e/a/b/long").size();
  const std::vector<Operation> failing = {
      Delete{.path = "/a/e"}, Create{.path = "/new-e", .data = "", .acl = open_list, .mode = CreateMode::ephemeral},
      Check{.path = "/absent"}};
  std::vector<OperationResult> results;
  tree.multi(next(), failing, results);
  EXPECT_EQ(tree.ephemeral_path_bytes(session), expected);
  const Result<Tree> loaded = load(take());
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_EQ(loaded->ephemeral_path_bytes(session), expected);
}

TEST_F(LoadingTest, marks_of_abandoned_snapshots_never_hide_a_znode) {
  for (int round = 0; round < 40; ++round) {
    tree.begin_snapshot([](const SnapshotItem&) {});
    ASSERT_EQ(tree.set_data(next(), {.path = "/a/b/c", .data = "changed", .version = -1}).status, Status::ok);
    tree.abandon_snapshot();
    if (round % 3 == 0) {
      continue;
    }
    tree.begin_snapshot([](const SnapshotItem&) {});
    (void)tree.step_snapshot(2);
    tree.abandon_snapshot();
  }
  const Result<Tree> loaded = load(take());
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_EQ(loaded->digest(), tree.digest());
}

TEST_F(LoadingTest, no_number_of_abandoned_snapshots_brings_an_old_mark_back) {
  for (int abandons = 1; abandons <= 33; ++abandons) {
    tree.begin_snapshot([](const SnapshotItem&) {});
    ASSERT_EQ(tree.set_data(next(), {.path = "/a/b/c", .data = "changed", .version = -1}).status, Status::ok);
    for (int i = 0; i < abandons; ++i) {
      tree.abandon_snapshot();
      tree.begin_snapshot([](const SnapshotItem&) {});
    }
    tree.abandon_snapshot();
    const Result<Tree> loaded = load(take());
    ASSERT_TRUE(loaded) << abandons << ": " << loaded.error().message;
  }
}

TEST_F(LoadingTest, long_names_and_deep_paths_survive) {
  const std::string name(5000, 'n');
  ASSERT_EQ(create("/" + name), Status::ok);
  ASSERT_EQ(create("/" + name + "/child"), Status::ok);
  std::string deep;
  for (int i = 0; i < 2000; ++i) {
    deep += "/d";
    ASSERT_EQ(create(deep), Status::ok);
  }
  EXPECT_EQ(tree.count_descendants("/d"), 1999);
  EXPECT_EQ(tree.digest(), tree.recompute_digest());
  const Result<Tree> loaded = load(take());
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_EQ(loaded->count_descendants("/d"), 1999);
  EXPECT_EQ(loaded->find("/" + name + "/child")->stat, tree.find("/" + name + "/child")->stat);
  EXPECT_EQ(loaded->approximate_data_size(), tree.approximate_data_size());
}

TEST_F(LoadingTest, high_counters_follow_creates_rollbacks_loading_and_deletes) {  // S-240
  constexpr std::int32_t high = 1 << 30;
  ASSERT_EQ(create("/locks", CreateMode::persistent), Status::ok);
  ASSERT_EQ(tree.raise_counter(next(), {.path = "/locks", .counter = high - 1}).status, Status::ok);
  const std::vector<Operation> failing = {Create{.path = "/locks/x", .data = "", .acl = open_list},
                                          RaiseCounter{.path = "/a", .counter = high}, Check{.path = "/absent"}};
  std::vector<OperationResult> results;
  tree.multi(next(), failing, results);
  EXPECT_EQ(tree.high_counter_count(), 0U);
  ASSERT_EQ(create("/locks/x", CreateMode::persistent), Status::ok);
  ASSERT_EQ(tree.raise_counter(next(), {.path = "/a", .counter = INT32_MAX}).status, Status::ok);
  ASSERT_EQ(create("/a/wraps", CreateMode::persistent), Status::ok);
  const Result<Tree> loaded = load(take());
  ASSERT_TRUE(loaded);
  for (const std::vector<HighCounter>& counters : {tree.high_counters(), loaded->high_counters()}) {
    ASSERT_EQ(counters.size(), 2U);
    EXPECT_EQ(counters[0].path, "/a");
    EXPECT_EQ(counters[0].creates, HighCounter::wrapped_from);
    EXPECT_EQ(counters[1].path, "/locks");
    EXPECT_EQ(counters[1].creates, HighCounter::warning_from);
  }
  const std::vector<Operation> anew = {Delete{.path = "/locks/x"}, Delete{.path = "/locks"},
                                       Create{.path = "/locks", .data = "", .acl = open_list}};
  tree.multi(next(), anew, results);
  EXPECT_EQ(tree.high_counter_count(), 1U);
}

TEST_F(LoadingTest, only_the_highest_counters_are_listed) {  // S-240
  for (std::int32_t number = 0; number < 40; ++number) {
    const std::string path = "/n" + std::to_string(number);
    ASSERT_EQ(create(path, CreateMode::persistent), Status::ok);
    ASSERT_EQ(tree.raise_counter(next(), {.path = path, .counter = (1 << 30) + number}).status, Status::ok);
  }
  EXPECT_EQ(tree.high_counter_count(), 40U);
  ASSERT_EQ(tree.high_counters().size(), HighCounter::listed_max);
  EXPECT_EQ(tree.high_counters().front().path, "/n39");
}

}  // namespace
}  // namespace quorate::tree
