// Compares a tree that deletes a session's ephemerals in slices with one that deletes them at once (S-213, H-309).

#include <algorithm>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "support/base/prng.hpp"
#include "zookeeper/history/recorder.hpp"
#include "zookeeper/history/testing/recorded.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::history {
namespace {

constexpr tree::AclEntry open_entry{.permissions = 31, .identity = {.scheme = "world", .id = "anyone"}};
constexpr tree::AclEntry no_create_entry{.permissions = 27, .identity = {.scheme = "world", .id = "anyone"}};

class RecordedTree {
 public:
  RecordedTree(std::size_t slice, RecorderConfig config, const std::optional<wire::JournalSpan>& stored = {})
      : recorder(std::move(config), Zxid{}, WallTime{}, stored), slice_(slice) {}

  SessionId open() {
    SessionId id{};
    apply({}, [&](const tree::ApplyContext& context) { id = tree.create_session(context, NodeId{1}, 1, {}).value(); });
    return id;
  }
  void close(SessionId id) {
    apply(id, [&](const tree::ApplyContext& context) { tree.close_session(context, id, slice_); });
  }
  tree::Status create(SessionId id, const std::string& path, tree::CreateMode mode, std::string_view data = "") {
    tree::Status status{};
    apply(id, [&](const tree::ApplyContext& context) {
      status = tree.create(context, {.path = path, .data = data, .acl = {&open_entry, 1}, .mode = mode}).status;
    });
    return status;
  }
  void restrict(SessionId id, const std::string& path) {
    apply(id, [&](const tree::ApplyContext& context) {
      tree.set_acl(context, {.path = path, .acl = {&no_create_entry, 1}, .version = -1});
    });
  }
  void remove(SessionId id, const std::string& path) {
    apply(id, [&](const tree::ApplyContext& context) { tree.remove(context, {.path = path, .version = -1}); });
  }
  void reclaim() { tree.reclaim(slice_, &recorder); }
  void reclaim_all() {
    while (tree.has_leftovers()) {
      reclaim();
    }
  }
  std::vector<zk::Change> changes_from(std::int64_t zxid) {
    std::vector<zk::Change> all;
    wire::ChangesRequest request = testing::all_from(zxid);
    zk::ChangePage page;
    do {
      page = recorder.find(request);
      all.insert(all.end(), page.changes.begin(), page.changes.end());
      request.query.from = page.next;
    } while (page.state == zk::ChangePage::State::more);
    EXPECT_EQ(page.state, zk::ChangePage::State::at_end);
    return all;
  }

  tree::Tree tree{7};
  Recorder recorder;

 private:
  void apply(SessionId id, const std::function<void(const tree::ApplyContext&)>& operation) {
    const std::int64_t zxid = raw(tree.last_zxid()) + 1;
    tree.advance(Zxid{zxid}, WallTime{zxid});
    recorder.begin_entry(Zxid{zxid}, WallTime{zxid});
    recorder.set_author({.session = id});
    operation({.zxid = Zxid{zxid}, .time = WallTime{zxid}, .session = id, .credentials = {}, .changes = &recorder});
    recorder.end_entry();
  }

  std::size_t slice_;
};

// Applies random entries that depend only on the seed. Returns the tree's digest after each.
std::vector<std::uint64_t> run_sessions(RecordedTree& side, std::uint64_t seed, int& while_behind) {
  using enum tree::CreateMode;
  const std::vector<std::string> parents{"", "/a", "/a/b", "/q", "/left-out", "/zookeeper/quota/a"};
  Prng prng(seed);
  std::vector<SessionId> sessions{side.open(), side.open(), side.open()};
  for (const std::string quota : {"/zookeeper/quota/q", "/zookeeper/quota/q/3"}) {
    for (const char* name : {"", "/zookeeper_limits", "/zookeeper_stats"}) {
      side.create(sessions[0], quota + name, persistent);
    }
  }
  std::vector<std::uint64_t> digests;
  for (int step = 0; step < 1500; ++step) {
    SessionId& session = sessions[prng.below(sessions.size())];
    const std::string& parent = parents[prng.below(parents.size() - (prng.chance(1, 20) ? 0 : 1))];
    const std::string path = parent + "/" + std::to_string(prng.below(30));
    if (const std::uint64_t choice = prng.below(20); choice == 0) {
      side.close(session);
      session = side.open();
    } else if (choice < 3) {
      side.create(session, parent, persistent);
    } else if (choice < 5) {
      side.remove(session, parent);
    } else if (choice == 5) {
      side.restrict(session, path);
    } else {
      side.create(session, path, ephemeral, std::string(prng.below(40), 'x'));
    }
    if (prng.chance(1, 2)) {
      side.reclaim();
    }
    if (prng.chance(1, 10)) {
      side.recorder.seal();
    }
    while_behind += side.recorder.is_behind() ? 1 : 0;
    digests.push_back(side.tree.digest());
    EXPECT_EQ(digests.back(), side.tree.recompute_digest());
  }
  side.reclaim_all();
  side.recorder.seal();
  return digests;
}

TEST(SessionEnd, slices_change_neither_the_state_nor_the_history) {
  int while_behind = 0;
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    const RecorderConfig config{.excluded = {seed % 4 == 0 ? "/a" : "/left-out"},
                                .block_bytes = 500,
                                .part_bytes = seed % 2 == 0 ? 100U : 100000U};
    const std::int64_t stored = seed % 3 == 0 ? 700 : 0;  // Simulates a replay of entries that are already on disk.
    RecordedTree at_once(SIZE_MAX, config, wire::JournalSpan{.last = stored, .last_time = stored});
    RecordedTree sliced(1 + seed % 3, config, wire::JournalSpan{.last = stored, .last_time = stored});
    ASSERT_EQ(run_sessions(sliced, seed, while_behind), run_sessions(at_once, seed, while_behind));
    EXPECT_EQ(sliced.tree.approximate_data_size(), at_once.tree.approximate_data_size());
    EXPECT_EQ(sliced.tree.acls().size(), at_once.tree.acls().size());
    const std::vector<zk::Change> changes = at_once.changes_from(stored + 1);
    EXPECT_EQ(sliced.changes_from(stored + 1), changes);
    for (const zk::Change& change : changes) {
      const std::int64_t before = change.position.zxid - 1;
      EXPECT_EQ(sliced.recorder.final_acls().find_at(change.path, before) == nullptr,
                at_once.recorder.final_acls().find_at(change.path, before) == nullptr);
    }
    wire::JournalSpan previous{.last = stored, .last_time = stored};
    for (const auto& block : sliced.recorder.take_blocks(Zxid{INT64_MAX})) {
      EXPECT_EQ(block->span.start(), previous.end());
      EXPECT_EQ(block->span.time_before, previous.end_ordinal == 0 ? previous.last_time : previous.time_before);
      previous = block->span;
    }
  }
  EXPECT_GT(while_behind, 2000);
}

TEST(SessionEnd, no_ephemeral_is_visible_while_the_slices_run) {
  RecordedTree side(10, {});
  const SessionId session = side.open();
  const SessionId other = side.open();
  const std::size_t znodes = side.tree.znode_count();
  for (int number = 0; number < 100; ++number) {
    side.create(session, "/" + std::to_string(number), tree::CreateMode::ephemeral);
  }
  side.close(session);
  EXPECT_TRUE(side.tree.has_leftovers());
  EXPECT_EQ(side.tree.znode_count(), znodes);
  EXPECT_FALSE(side.tree.find("/99"));
  EXPECT_EQ(side.create(other, "/99", tree::CreateMode::ephemeral), tree::Status::ok);
  side.recorder.seal();
  EXPECT_EQ(side.recorder.take_blocks(Zxid{INT64_MAX}).back()->span.last,
            102);  // Later blocks wait for the deferred entry 103.
  side.reclaim_all();
  EXPECT_EQ(side.tree.find("/99").value().stat.ephemeral_owner, raw(other));
  EXPECT_EQ(side.changes_from(103).size(), 101U);
}

// Creates ten ephemerals that together exceed the backlog's fixed limit, and closes their session at zxid 12.
void end_large_session(RecordedTree& side) {
  const SessionId session = side.open();
  for (std::uint64_t number = 0; number < 10; ++number) {
    side.create(session, "/" + std::to_string(number), tree::CreateMode::ephemeral, std::string(1000, 'x'));
    ASSERT_FALSE(side.recorder.take_blocks(Zxid{INT64_MAX}).empty());
    side.recorder.set_written(number + 2);
  }
  side.close(session);
  side.create(side.open(), "/later", tree::CreateMode::persistent);
  side.reclaim_all();
}

TEST(SessionEnd, large_ephemerals_are_recorded_whole) {  // H-303
  for (const std::size_t slice : {std::size_t{2}, SIZE_MAX}) {
    RecordedTree side(slice, {.block_bytes = 1, .part_bytes = 1500, .unwritten_bytes_max = 2000});
    end_large_session(side);
    EXPECT_EQ(side.changes_from(12).size(), 11U);
  }
}

TEST(SessionEnd, more_deferred_changes_than_the_journal_takes_leave_a_gap) {
  RecordedTree side(2, {.block_bytes = 1, .part_bytes = 1500, .journal_bytes = 5000});
  end_large_session(side);
  EXPECT_EQ(side.recorder.overflows(), 1U);
  EXPECT_EQ(side.recorder.find(testing::all_from(12)).state, zk::ChangePage::State::not_kept);
  EXPECT_EQ(side.changes_from(13).size(), 1U);
}

}  // namespace
}  // namespace quorate::history
