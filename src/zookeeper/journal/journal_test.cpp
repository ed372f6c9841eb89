#include "zookeeper/journal/journal.hpp"

#include <algorithm>
#include <gtest/gtest.h>

#include "replicated_log/storage/disk_error.hpp"
#include "simulation/sim/kernel/disk.hpp"
#include "simulation/sim/plan/passing_errors.hpp"
#include "zookeeper/history/testing/recorded.hpp"
#include "zookeeper/journal/replay_file.hpp"

namespace quorate::sim {
namespace {

class StorageJournal : public ::testing::Test {
 protected:
  // Opens the journal, and returns the zxid at which it ends.
  std::int64_t open(std::int64_t log_end = 1000) {
    const auto end = journal.emplace(disk, config).recover(log_end).value();
    std::ignore = journal->load_index(0);
    return end ? end->last : 0;
  }
  // Appends the entries from `first` to `last`, each in a block of its own.
  bool append(std::int64_t first, std::int64_t last) {
    history::Recorder recorder({.block_bytes = 1}, Zxid{first - 1}, WallTime{(first - 1) * 1000}, std::nullopt);
    for (std::int64_t zxid = first; zxid <= last; ++zxid) {
      history::testing::record_set(recorder, zxid, "/a", "value" + std::to_string(zxid));
    }
    return std::ranges::all_of(recorder.take_blocks(Zxid{INT64_MAX}),
                               [&](const auto& block) { return journal->append(*block).has_value(); });
  }
  // Splits one entry across three journal blocks, and appends only the first `parts` of those blocks.
  bool append_parts(std::int64_t zxid, std::size_t parts) {
    history::Recorder recorder({.part_bytes = 1}, Zxid{zxid - 1}, WallTime{(zxid - 1) * 1000}, std::nullopt);
    history::testing::record_deletes(recorder, zxid, 3, "value");
    const auto blocks = recorder.take_blocks(Zxid{INT64_MAX});
    return std::all_of(blocks.begin(), blocks.begin() + static_cast<std::ptrdiff_t>(parts),
                       [&](const auto& block) { return journal->append(*block).has_value(); });
  }
  zk::ChangePage from(std::int64_t zxid, std::int64_t applied) {
    return journal->find(history::testing::all_from(zxid), {.applied = applied, .resumes = applied + 1});
  }

  Disk disk;
  journal::JournalConfig config{.directory = "/history", .cluster_high = 1, .age_ms_max = 40'000, .reserved_bytes = 0};
  std::optional<journal::Journal> journal;
};

// H-703: whichever disk operation a power loss interrupts, all synced entries survive. Later entries may be lost from
// the end, but not from the middle.
TEST_F(StorageJournal, a_power_loss_at_any_operation_keeps_what_was_synced) {
  for (std::uint64_t operation = 1; operation < 60; ++operation) {
    disk.replace();
    open();
    ASSERT_TRUE(append(1, 10) && journal->sync());
    disk.crash_at(operation, operation % 2 == 0);
    std::ignore = append(11, 30);
    journal.reset();
    disk.fail_no_more();
    disk.lose_power(operation);
    const std::int64_t end = open();
    ASSERT_GE(end, 10);
    ASSERT_TRUE(append(end + 1, 31));
    EXPECT_EQ(from(1, 31).changes.size(), 31U) << operation;
  }
}

TEST_F(StorageJournal, packs_blocks_and_finds_a_quiet_path_without_their_entries) {
  config.age_ms_max = INT32_MAX;
  open();
  std::string deep;
  for (int level = 0; level < 20; ++level) {
    deep += "/d";
  }
  std::size_t plain_bytes = 0;
  for (std::int64_t block = 0; block < 20; ++block) {
    std::string body;
    wire::encode_journal_exclusions(body, std::vector<std::string>{"/app/secret"});
    for (std::int64_t zxid = (100 * block) + 1; zxid <= 100 * (block + 1); ++zxid) {
      const std::size_t start = body.size();
      const std::string path = zxid == 555 ? "/app" : (zxid == 777 ? deep : "/app/busy/" + std::to_string(zxid % 50));
      wire::begin_journal_entry(body, zxid, zxid, {.session = SessionId{7}, .server = NodeId{1}});
      wire::encode_journal_change(
          body, 0, {.type = tree::ChangeType::data, .path = path, .znode = {.data = "state=old"}, .data = "state=new"});
      wire::end_journal_entry(body, start);
    }
    plain_bytes += body.size();
    ASSERT_TRUE(journal->append({.span = {.first = (100 * block) + 1, .last = 100 * (block + 1)}, .body = body}));
  }
  EXPECT_LT(journal->summary().bytes, plain_bytes / 4);
  ASSERT_EQ(open(2000), 2000);
  const auto find = [this](std::string_view path, bool is_recursive) {
    return journal->find({.path = std::string(path), .query = {.recursive = is_recursive, .from = zk::Position{1}}},
                         {.applied = 2000, .resumes = 2001});
  };
  EXPECT_EQ(find("/", true).changes.size(), 2000U);
  EXPECT_EQ(find("/app/busy", true).changes.size(), 1998U);
  for (std::size_t length = 2; length <= deep.size(); length += 2) {
    EXPECT_EQ(find(deep.substr(0, length), true).changes.size(), 1U) << length;
  }
  EXPECT_TRUE(find("/app/secret", false).is_incomplete);

  // Corrupt the entries of the last block. A search for a path that is not in that block must skip it unread, and so
  // find no gap.
  const std::string file = "/history/" + disk.list("/history").value().back();
  disk.corrupt(file, disk.contents(file).size() - 10, 1);
  EXPECT_EQ(find("/app", false).changes.size(), 1U);
  EXPECT_EQ(journal->summary().gaps, 0U);
  EXPECT_EQ(find("/app/busy/1", false).changes.size(), 38U);
  EXPECT_EQ(journal->summary().gaps, 1U);
}

TEST_F(StorageJournal, packs_only_large_changes_while_more_than_its_rate_is_recorded) {
  config.age_ms_max = INT32_MAX;
  config.packed_bytes_a_ms = 1;
  open();
  std::int64_t zxid = 0;
  const auto stored_bytes_at = [&](std::int64_t time, std::int32_t changes = 10) {
    std::string body;
    wire::encode_journal_exclusions(body, std::vector<std::string>{});
    const std::size_t start = body.size();
    const std::string data(3000 / static_cast<std::size_t>(changes), 'a');
    wire::begin_journal_entry(body, ++zxid, time, {.session = SessionId{7}, .server = NodeId{1}});
    for (std::int32_t ordinal = 0; ordinal < changes; ++ordinal) {
      wire::encode_journal_change(body, ordinal,
                                  {.type = tree::ChangeType::data, .path = "/a", .znode = {}, .data = data});
    }
    wire::end_journal_entry(body, start);
    const std::uint64_t before = journal->summary().bytes;
    EXPECT_TRUE(journal->append({.span = {.first = zxid, .last = zxid, .last_time = time}, .body = body}));
    return journal->summary().bytes - before;
  };
  EXPECT_LT(stored_bytes_at(0), 1000U);
  for (std::int64_t time = 500; time < 10'000; time += 500) {
    EXPECT_GT(stored_bytes_at(time), 3000U) << time;
  }
  EXPECT_LT(stored_bytes_at(9600, 2), 1000U);
  EXPECT_LT(stored_bytes_at(12'000), 1000U);
}

// H-302: the journal must remember its last zxid even when all its changes are gone. Otherwise replaying the Raft log
// would record expired or erased changes again.
TEST_F(StorageJournal, a_power_loss_after_expiry_keeps_the_end) {
  for (std::uint64_t seed = 1; seed < 60; ++seed) {
    disk.replace();
    open();
    ASSERT_TRUE(append(1, 2) && journal->sync());
    const bool expires_first = seed % 2 == 0;
    ASSERT_TRUE((!expires_first || journal->expire(42'500)) && append(3, 3) && journal->expire(42'500));
    journal.reset();
    disk.lose_power(seed);
    EXPECT_GE(open(), 2) << seed;
  }
}

// H-402
TEST_F(StorageJournal, an_expired_time_is_not_kept_while_the_log_is_replayed) {
  open();
  ASSERT_TRUE(append(1, 9) && journal->expire(100'000));
  const wire::ChangesRequest request{.path = "/a", .query = {.time_ms = 2000}};
  EXPECT_EQ(journal->find(request, {.applied = 5, .resumes = 10}).state, zk::ChangePage::State::not_kept);
}

TEST_F(StorageJournal, large_blocks_end_at_a_page_border) {
  config.page_bytes = 16;
  config.packed_bytes_a_ms = 0;
  open();
  ASSERT_TRUE(append(1, 2));
  history::Recorder recorder({.block_bytes = 1}, Zxid{2}, WallTime{2000}, std::nullopt);
  for (std::int64_t zxid = 3; zxid <= 20; ++zxid) {
    history::testing::record_set(recorder, zxid, "/a", std::string(600 + (51 * static_cast<std::size_t>(zxid)), 'v'));
    ASSERT_TRUE(journal->append(*recorder.take_blocks(Zxid{INT64_MAX}).at(0)));
    EXPECT_EQ(journal->summary().bytes % 16, 0U);
  }
  ASSERT_TRUE(append(21, 22) && journal->erase({.until = 22, .before_ms = 2000}) && journal->sync());
  EXPECT_EQ(open(), 22);
  EXPECT_EQ(from(2, 22).changes.size(), 21U);
}

//
TEST_F(StorageJournal, no_failed_call_of_a_start_costs_history) {
  open();
  ASSERT_TRUE(append(1, 12) && journal->sync());
  const auto start_with = [this](const Disk::Passing& fault) {
    disk.set_passing(fault);
    if (journal.emplace(disk, config).recover(12)) {
      // The time is wrong on purpose: a server that has not loaded its snapshot does not know the time yet.
      std::ignore = journal->load_index(-50'000);
      std::ignore = journal->expire(12'000);
    }
    const bool has_failed = disk.passing()->call == 0;
    disk.set_passing(std::nullopt);
    EXPECT_EQ(open(), 12) << fault.call;
    EXPECT_EQ(from(1, 12).changes.size(), 12U) << fault.call;
    return has_failed;
  };
  for (const int number : passing_errnos) {
    const ErrorCode code = storage::code_of_errno(number);
    std::uint64_t call = 1;
    while (start_with({.code = code, .call = call})) {
      ++call;
    }
    EXPECT_GT(call, 20U);
    start_with({.code = code, .endings = {".journal"}});
    start_with({.code = code, .endings = {"1.journal"}});
  }
}

TEST_F(StorageJournal, blocks_beyond_the_log_are_cut_off) {
  open();
  ASSERT_TRUE(append(1, 30) && journal->sync());
  EXPECT_EQ(open(12), 12);
  EXPECT_EQ(from(13, 30).state, zk::ChangePage::State::not_kept);
}

TEST_F(StorageJournal, the_files_of_another_cluster_are_never_shown) {
  open();
  ASSERT_TRUE(append(1, 5));
  config.cluster_high = 2;
  EXPECT_EQ(open(), 0);
  EXPECT_EQ(from(1, 5).state, zk::ChangePage::State::not_kept);
  EXPECT_EQ(journal->summary().other_files, 1U);
}

// H-702: a query that starts at the oldest retained position returns every change from there on.
TEST_F(StorageJournal, the_oldest_position_is_whole_after_each_expiry) {
  open();
  ASSERT_TRUE(append(1, 30));
  for (std::int64_t now = 47'000; now < 70'000; now += 1000) {
    ASSERT_TRUE(journal->expire(now));
    const std::int64_t oldest = journal->summary().oldest.value().first;
    ASSERT_GT(oldest, 1);
    EXPECT_EQ(std::ssize(from(oldest, 30).changes), 31 - oldest);
    EXPECT_EQ(from(oldest - 1, 30).state, zk::ChangePage::State::not_kept);
  }
}

TEST_F(StorageJournal, what_was_dropped_stays_gone_after_a_restart) {
  open();
  ASSERT_TRUE(append(1, 30) && journal->erase({.until = 30, .before_ms = 9500}));
  EXPECT_EQ(open(), 30);
  EXPECT_EQ(journal->summary().oldest.value().first, 10);
  ASSERT_TRUE(journal->erase({.until = 30, .before_ms = INT64_MAX}));
  EXPECT_EQ(open(), 30);  // The last zxid is kept, so replaying the log does not record the erased changes again.
  EXPECT_FALSE(journal->summary().oldest);
}

TEST_F(StorageJournal, an_erasure_ends_at_its_own_zxid) {
  open();
  ASSERT_TRUE(append(1, 4) && append_parts(5, 3) && append(6, 9));
  EXPECT_EQ(journal->erase({.until = 4, .before_ms = INT64_MAX}), 4);
  EXPECT_EQ(from(5, 9).changes.size(), 7U);
  EXPECT_EQ(journal->erase({.until = 9, .before_ms = 5001}), 5);
  EXPECT_EQ(journal->erase({.until = 9, .before_ms = 5001}), 0);
  EXPECT_EQ(journal->summary().oldest.value().first, 6);
}

TEST_F(StorageJournal, an_entry_without_its_last_part_is_recorded_again) {
  open();
  ASSERT_TRUE(append(1, 4) && append_parts(5, 2) && journal->sync());
  EXPECT_EQ(open(), 4);
  ASSERT_TRUE(append_parts(5, 3) && journal->sync());
  EXPECT_EQ(open(), 5);
  EXPECT_EQ(from(4, 5).changes.size(), 4U);
  EXPECT_EQ(journal->summary().gaps, 0U);
}

TEST_F(StorageJournal, a_missing_part_is_a_gap) {
  open();
  ASSERT_TRUE(append(1, 4) && append_parts(5, 2) && append(6, 7));
  wire::ChangesRequest rest = history::testing::all_from(5);
  rest.query.from = from(5, 7).next;
  EXPECT_EQ(rest.query.from, (zk::Position{5, 2}));
  const zk::ChangePage gap = journal->find(rest, {.applied = 7, .resumes = 8});
  EXPECT_EQ(gap.state, zk::ChangePage::State::not_kept);
  EXPECT_EQ(gap.next, zk::Position{6});
  EXPECT_EQ(journal->summary().newest_gaps.at(0).first, 5);
}

TEST_F(StorageJournal, damaged_replay_rules_forbid_everything) {
  EXPECT_FALSE(journal::read_replay_rules(disk, "/history"));
  const history::StoredReplayRules rules{.incarnation = 7, .start = 3, .rules = {.floor = 9, .excluded = {"/a", "/b"}}};
  ASSERT_TRUE(disk.make_directory("/history") && journal::write_replay_rules(disk, "/history", rules));
  EXPECT_EQ(journal::read_replay_rules(disk, "/history"), rules);
  disk.corrupt("/history/replay", 22, 1);
  EXPECT_TRUE(journal::read_replay_rules(disk, "/history").value().rules.is_off);
}

TEST_F(StorageJournal, replay_rules_outlast_interrupted_starts_but_not_a_run_that_stored_none) {  // H-313
  const auto renew = [this](std::uint64_t start, std::uint64_t last_run, const history::ReplayRules& settings) {
    journal::renew_replay_rules(disk, "/history", {.incarnation = 7, .start = start, .rules = settings}, last_run);
    return journal::read_replay_rules(disk, "/history").value();
  };
  ASSERT_TRUE(disk.make_directory("/history") &&
              journal::write_replay_rules(disk, "/history", {.incarnation = 7, .start = 100, .rules = {.floor = 9}}));
  EXPECT_TRUE(renew(200, 100, {}).are_current(7, 200));
  EXPECT_EQ(renew(300, 100, {}).rules, history::ReplayRules{.floor = 9}) << "start 200 did not open the log";
  EXPECT_EQ(renew(400, 300, {.excluded = {"/a"}}).rules, (history::ReplayRules{.floor = 9, .excluded = {"/a"}}));
  EXPECT_FALSE(renew(600, 500, {}).are_current(7, 600)) << "the settings of start 500 are unknown";
}

TEST_F(StorageJournal, a_full_disk_leaves_a_gap) {
  open();
  ASSERT_TRUE(append(1, 3));
  disk.set_capacity(disk.used_bytes());
  EXPECT_FALSE(append(4, 100));
  disk.set_capacity(UINT64_MAX);
  ASSERT_TRUE(append(101, 102));
  EXPECT_EQ(journal->summary().gaps, 1U);
  EXPECT_EQ(from(100, 102).next, zk::Position{101});
}

}  // namespace
}  // namespace quorate::sim
