// Tests each row of the start table. A test writes and damages a directory, starts a server from it, and checks
// the result and the files. Every start is also compared with its dry run.

#include <functional>
#include <gtest/gtest.h>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replicated_log/formats/entry/configuration.hpp"
#include "replicated_log/host/disk/loss_files.hpp"
#include "replicated_log/host/startup/open_data.hpp"
#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/storage/damage/repair.hpp"
#include "replicated_log/storage/damage/verify.hpp"
#include "replicated_log/storage/directory/acceptance.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"
#include "replicated_log/storage/directory/set_aside.hpp"
#include "replicated_log/storage/opening/trial.hpp"
#include "simulation/sim/cluster/place.hpp"
#include "simulation/sim/cluster/start_forecast.hpp"
#include "simulation/sim/registers/register_store.hpp"
#include "zookeeper/wire/disk/content_format.hpp"
#include "zookeeper/wire/entry/command.hpp"

namespace quorate::sim {
namespace {

using enum host::StartFailure::Kind;

constexpr const char* oldest_segment = "datalog/log/00000000000000000001.log";
constexpr const char* identity_file = "data/identity";

// Server 1, on an empty disk.
class StartTable : public ::testing::Test {
 protected:
  StartTable() {
    options.format = &register_format;
    options.paths = machine_paths;
    options.wal.segment_bytes = 16 * formats::log_block_bytes;
    options.node = NodeId{1};
    peers.fresh = {.node = NodeId{1}, .incarnation_high = 1};
    peers.sink = [] { return formats::SnapshotSink{}; };
    peers.has_found_member.reset();
  }

  // Lists the servers 1 to `count`, and returns them as a configuration. With 0 the server is standalone.
  raft::Configuration list(std::uint64_t count) {
    raft::Configuration listed;
    options.cluster.servers.clear();
    for (std::uint64_t id = 1; id <= count; ++id) {
      const std::string address = place_of(NodeId{id}, raft::MemberRole::voter);
      options.cluster.servers.push_back(node::parse_line(NodeId{id}, address).value());
      listed.members.push_back({.id = NodeId{id}, .incarnation_high = id, .address = address});
    }
    return listed;
  }

  host::Started<host::OpenedData> start() {
    disk.restart();
    seen = peers;
    const StartForecast forecast(options, disk);
    host::Started<host::OpenedData> data = host::open_data(options, disk, seen);
    EXPECT_EQ(forecast.find_difference(seen, data).value_or(""), "");
    return data;
  }

  // Bootstraps a cluster of `voters`, flushes three entries one by one, and crashes.
  void live(std::uint64_t voters) {
    const raft::Configuration members = list(voters);
    peers.cluster = cluster_of(members);
    const host::OpenedData data = start().value();
    for (std::uint64_t index = 1; index <= 3; ++index) {
      const std::vector<raft::Entry> entries{{.term = Term{1},
                                              .index = Index{index},
                                              .kind = raft::EntryKind::configuration,
                                              .command = formats::configuration_codec().encode(members)}};
      data.wal->stage(raft::HardState{.term = Term{1}, .vote = NodeId{1}}, entries, Index{}, raft::PersistToken{index});
      storage::Wal::Flush flush = data.wal->take_flush();
      ASSERT_TRUE(flush.run());
      data.wal->finish(std::move(flush));
    }
    peers.cluster.reset();
    peers.fresh.incarnation_high = 100;
  }

  // Runs a standalone ZooKeeper server twice. Its log gets a session's end, and then the request `last`.
  void run_standalone(wire::Opcode last) {
    options.format = &wire::content_format;
    peers.fresh.cluster_high = 5;
    for (const std::uint64_t index : {1U, 2U}) {
      const host::OpenedData data = start().value();
      std::string command;
      wire::encode_command(command, {.kind = wire::CommandKind::client_request,
                                     .stream = {.server = NodeId{1}},
                                     .number = index,
                                     .session = SessionId{1},
                                     .credentials = {},
                                     .opcode = index == 1 ? wire::Opcode::close_session : last,
                                     .request = {}});
      const std::vector<raft::Entry> entries{
          {.term = Term{1}, .index = Index{index}, .kind = raft::EntryKind::command, .command = Blob::copy(command)}};
      data.wal->stage(raft::HardState{.term = Term{1}, .vote = NodeId{1}}, entries, Index{}, raft::PersistToken{1});
      storage::Wal::Flush flush = data.wal->take_flush();
      ASSERT_TRUE(flush.run());
      data.wal->finish(std::move(flush));
      ASSERT_TRUE(data.directory->advance_mark(data.wal->mark().value()));
    }
    peers.fresh.cluster_high = 0;
  }
  bool gives_way() {
    disk.restart();
    return host::dry_run(options, disk, {}).plan.value().action == storage::Action::end_trial;
  }

  storage::DataDirectory directory() {
    disk.restart();
    return storage::DataDirectory::inspect(register_format, disk, machine_paths).value();
  }
  Error repair_error() {
    const auto report = storage::repair(register_format, disk, machine_paths, {}, /*act=*/true);
    return report ? Error{ErrorCode::refused, "it was repaired"} : report.error();
  }
  void damage_second_entry() { disk.corrupt(oldest_segment, 2 * formats::log_block_bytes + 80, 1); }
  void restore() {
    ASSERT_TRUE(restore_backup(register_format, disk, {.cluster_high = 5, .node = NodeId{1}, .incarnation_high = 1}));
  }

  // Crashes the start after each of its disk operations in turn, and calls `check` on what is left.
  void after_each_crash(const std::function<void()>& check) {
    disk.restart();
    const Disk original = disk;
    bool has_crashed = true;
    for (std::uint64_t operation = 1; has_crashed; ++operation) {
      SCOPED_TRACE(operation);
      disk = original;
      disk.crash_at(operation, /*takes_effect=*/true);
      seen = peers;
      (void)host::open_data(options, disk, seen);
      has_crashed = disk.has_crashed();
      check();
    }
  }

  void expect_refusal(host::StartFailure::Kind kind, const std::string& phrase) {
    peers.has_found_leader = true;  // A leader must make no difference.
    const auto data = start();
    ASSERT_FALSE(data);
    EXPECT_EQ(data.error().kind, kind);
    EXPECT_TRUE(data.error().message.contains(phrase)) << data.error().message;
    EXPECT_EQ(disk.count("data/damaged"), 0U);
  }
  void expect_empty_with_data_aside() {
    const auto data = start();
    EXPECT_TRUE(!data && data.error().kind == stopped) << "it waits to join";
    EXPECT_TRUE(disk.holds("data/damaged/identity"));
    EXPECT_EQ(directory().identity().incarnation_high, 100U);
  }
  void expect_resync(host::StartFailure::Kind kind) {
    peers.has_found_leader = false;
    const auto data = start();
    EXPECT_TRUE(!data && data.error().kind == kind && seen.asks_for_leader);
    EXPECT_EQ(disk.count("data/damaged"), 0U) << "without a leader, the data stays";
    peers.has_found_leader = true;
    expect_empty_with_data_aside();
  }
  void expect_repair() {
    const auto data = start();
    ASSERT_TRUE(data && data->stored.log.loss);
    EXPECT_EQ(data->stored.log.entries.size(), 1U);
    EXPECT_EQ(data->stored.log.loss->ceiling.index, Index{3});
    EXPECT_EQ(disk.count("datalog/salvage/", ".log"), 1U);
  }

  Disk disk;
  host::StartOptions options;
  MachineStart peers;  // The peers' replies to the next start.
  MachineStart seen;   // The questions that the last start had for the peers.
};

TEST_F(StartTable, an_intact_directory_starts_with_all_entries) {
  live(3);
  EXPECT_EQ(start().value().stored.log.entries.size(), 3U);
  EXPECT_EQ(disk.count("data/damaged"), 0U);
}

TEST_F(StartTable, an_entry_that_a_start_has_copied_names_the_term_before_it) {
  live(3);
  ASSERT_TRUE(start());  // It copies the last record into a new segment.
  damage_second_entry();
  const auto data = start();
  ASSERT_TRUE(data && data->stored.log.loss && !data->stored.log.loss->salvage.empty());
  const raft::SalvagedRun& run = data->stored.log.loss->salvage.back();
  EXPECT_EQ(run.entries.front().index, Index{3});
  EXPECT_EQ(run.previous_term, Term{1});
}

TEST_F(StartTable, damage_to_an_entry_that_a_start_has_copied_does_not_hide_the_end_of_the_log) {
  live(3);
  ASSERT_TRUE(start());
  disk.corrupt("datalog/log/00000000000000000002.log", formats::log_block_bytes + 80, 1);
  const auto data = start();
  ASSERT_TRUE(data && data->stored.log.loss);
  EXPECT_EQ(data->stored.log.loss->ceiling, (raft::LogId{.term = Term{1}, .index = Index{3}}));
}

TEST_F(StartTable, a_diverged_server_stays_out) {
  live(3);
  disk.plant("data/diverged", "a reason\n");
  ASSERT_TRUE(host::write_departure(
      disk, "data",
      {.cluster = simulated_cluster, .incarnation = 1, .last = {Term{1}, Index{3}}, .follows = NodeId{2}}));
  expect_refusal(diverged, "details in data/diverged");
}

TEST_F(StartTable, a_diverged_server_heals_only_with_peers) {
  live(3);
  disk.plant("data/diverged", "a reason\nresync 1\n");
  EXPECT_TRUE(storage::verify(register_format, disk, machine_paths, {}).value().has_diverged);
  EXPECT_TRUE(repair_error().message.contains("has diverged"));
  list(0);
  expect_refusal(diverged, "has diverged");
  list(1);
  options.is_library = true;
  expect_refusal(diverged, "has diverged");
  list(3);
  expect_resync(diverged);
  EXPECT_FALSE(disk.holds("data/diverged"));
}

TEST_F(StartTable, only_a_start_that_goes_on_removes_an_outdated_marker) {
  live(3);
  disk.plant("data/diverged", "a reason\nresync 77\n");
  list(0);
  EXPECT_TRUE(!start() && disk.holds("data/diverged"));
  list(3);
  EXPECT_TRUE(start() && !disk.holds("data/diverged"));
}

TEST_F(StartTable, a_member_leaves_after_an_accepted_loss_unless_it_finds_more_entries) {
  live(3);
  host::Departure departure{
      .cluster = simulated_cluster, .incarnation = 1, .last = {Term{1}, Index{2}}, .follows = NodeId{2}};
  ASSERT_TRUE(host::write_departure(disk, "data", departure));
  EXPECT_EQ(start().value().stored.log.entries.size(), 3U);
  departure.last.index = Index{3};
  ASSERT_TRUE(host::write_departure(disk, "data", departure));
  expect_empty_with_data_aside();
}

TEST_F(StartTable, a_removed_directory_is_set_aside_without_asking) {
  live(3);
  options.begins_anew = true;
  expect_empty_with_data_aside();
}

TEST_F(StartTable, another_servers_directory_is_refused) {
  live(3);
  options.node = NodeId{2};
  options.is_library = true;
  expect_refusal(unusable, "belongs to server 1");
}

TEST_F(StartTable, a_copy_waits_unchanged_and_is_then_set_aside) {
  live(3);
  options.node = peers.fresh.node = NodeId{2};
  EXPECT_TRUE(!start() && seen.asks_about_copy);
  EXPECT_EQ(disk.count("data/damaged"), 0U);
  peers.copy_fate = host::CopyFate::set_aside;
  expect_empty_with_data_aside();
}

TEST_F(StartTable, a_trial_start_ends_as_an_empty_directory_whenever_it_crashes) {
  run_standalone(wire::Opcode::close_session);
  list(3);
  options.node = peers.fresh.node = NodeId{2};
  after_each_crash([this] {
    disk.lose_power(1);
    EXPECT_TRUE(!start() && seen.plans.back().action == storage::Action::find_cluster);
    EXPECT_EQ(disk.count("data/damaged") + disk.count("datalog/log/", ".log"), 0U);
  });
}

TEST_F(StartTable, one_write_ends_a_trial) {
  run_standalone(wire::Opcode::set_data);
  list(3);
  EXPECT_FALSE(gives_way());
}

TEST_F(StartTable, a_trial_gives_way_only_to_voters_and_only_without_a_past_or_damage) {
  run_standalone(wire::Opcode::close_session);
  EXPECT_FALSE(gives_way());
  list(2);
  options.cluster.servers.back().observer = true;
  EXPECT_FALSE(gives_way());
  list(3);
  for (const char* file : {"data/restored-from", "data/quarantine-1", "data/damaged", "datalog/salvage"}) {
    EXPECT_TRUE(gives_way());
    disk.plant(file, "");
    EXPECT_FALSE(gives_way()) << file;
    disk.erase(file);
  }
  disk.erase("datalog/log/00000000000000000002.log");
  EXPECT_FALSE(gives_way());
}

TEST_F(StartTable, a_directory_with_a_snapshot_is_no_trial) {
  const storage::DataDirectory files(wire::content_format, disk, machine_paths);
  storage::Inspection found;
  found.findings = {.directory = storage::DirectoryState::in_cluster, .log = storage::LogState::intact};
  EXPECT_TRUE(storage::is_trial(files, found));
  found.recovery.snapshot.emplace();
  EXPECT_FALSE(storage::is_trial(files, found));
}

TEST_F(StartTable, a_guarded_standalone_server_starts_empty_only_with_the_file_initialize) {
  options.cluster.trusts_empty = false;
  peers.fresh.cluster_high = 5;
  expect_refusal(unusable, "volume is mounted");
  disk.plant("datalog/initialize", "");
  EXPECT_TRUE(start());
  EXPECT_FALSE(disk.holds("datalog/initialize"));
  EXPECT_TRUE(start());
}

// R-124, I-104. A sole voter writes its vote and its first entry in one flush. If the server started without the log's
// volume and did not know of that term, the server would lead the term again, and the two logs would have different
// entries at one position.
TEST_F(StartTable, a_start_without_the_log_knows_every_term_in_which_the_server_wrote_entries_as_leader) {
  const raft::Configuration members = list(3);
  peers.cluster = cluster_of(members);
  const std::vector<raft::Entry> entries{{.term = Term{1},
                                          .index = Index{1},
                                          .kind = raft::EntryKind::configuration,
                                          .command = formats::configuration_codec().encode(members)}};
  bool has_crashed = true;
  int written = 0;
  for (std::uint64_t operation = 1; has_crashed; ++operation) {
    SCOPED_TRACE(operation);
    disk = Disk();
    {
      const host::OpenedData data = start().value();
      data.wal->stage(raft::HardState{.term = Term{1}, .vote = NodeId{1}}, entries, Index{}, raft::PersistToken{1});
      disk.crash_at(operation, /*takes_effect=*/true);
      storage::Wal::Flush flush = data.wal->take_flush();
      has_crashed = !flush.run() || disk.has_crashed();
      data.wal->finish(std::move(flush));
    }
    disk.fail_no_more();
    const Disk crashed = disk;
    if (!start().value().stored.log.entries.empty()) {
      ++written;
      disk = crashed;
      disk.restart();
      disk.exchange("datalog", "unmounted");
      EXPECT_EQ(start().value().stored.log.hard_state.term, Term{1});
    }
  }
  EXPECT_GT(written, 1);
}

TEST_F(StartTable, a_cut_announces_a_fetch_only_if_an_acknowledged_entry_may_be_missing) {
  const auto notices = [this] {
    std::string logged;
    options.logger.sink = [&logged](host::LogLevel, std::string_view line) { logged += line; };
    EXPECT_TRUE(start());
    options.logger = {};
    return logged;
  };
  peers.cluster = cluster_of(list(3));
  ASSERT_TRUE(start());
  disk.restart();
  disk.exchange("datalog", "unmounted");
  EXPECT_TRUE(notices().contains("nothing to fetch"));
  disk = Disk();
  live(3);
  damage_second_entry();
  EXPECT_TRUE(notices().contains("fetches the rest"));
}

// It would lead at once, and the volume would later hide the writes that it has acknowledged.
TEST_F(StartTable, a_sole_voter_with_nothing_to_fetch_waits_for_the_volume_of_its_log) {
  peers.cluster = cluster_of(list(1));
  ASSERT_TRUE(start());
  disk.restart();
  disk.exchange("datalog", "unmounted");
  peers.has_found_member = false;
  std::string logged;
  options.logger.sink = [&logged](host::LogLevel, std::string_view line) { logged += line; };
  ASSERT_FALSE(start());
  options.logger = {};
  EXPECT_TRUE(logged.contains("mount it")) << logged;
  disk.restart();
  disk.exchange("datalog", "unmounted");
  EXPECT_FALSE(start().value().stored.log.loss) << "the refusal has changed nothing";
}

// A temporary file is deleted and not moved, so its folder has nothing to move, and still needs a sync.
TEST_F(StartTable, no_deleted_file_comes_back_after_the_data_was_set_aside) {
  live(3);
  disk.restart();
  ASSERT_TRUE(disk.open("data/snapshots/incoming.tmp", storage::Disk::Open::create_new));
  ASSERT_TRUE(disk.sync_directory("data/snapshots"));
  {
    storage::DataDirectory old = directory();
    ASSERT_TRUE(storage::move_data_aside(old, /*drops_mark=*/false, storage::Aside::everything));
  }
  disk.lose_power([] { return Disk::Fate::lost; }, false);
  EXPECT_FALSE(disk.holds("data/snapshots/incoming.tmp"));
}

TEST_F(StartTable, a_resync_replaces_only_data_of_its_own_cluster) {
  live(3);
  const auto move_on = [this](std::uint64_t cluster) {
    return directory().begin_anew({.cluster_high = cluster, .node = NodeId{1}, .incarnation_high = 9});
  };
  ASSERT_TRUE(move_on(50) && move_on(50) && move_on(50));
  EXPECT_EQ(disk.count("datalog/quarantine-1/log/", ".log"), 1U);
  EXPECT_EQ(disk.count("data/quarantine-2"), 0U);
}

TEST_F(StartTable, an_acceptance_lapses_after_an_hour) {
  live(3);
  damage_second_entry();
  expect_repair();
  const storage::DataDirectory found = directory();
  const storage::StoredLoss loss = found.loss().value();
  ASSERT_TRUE(storage::write_acceptance(found, loss, WallTime{5'000'000}));
  EXPECT_FALSE(storage::lapse_acceptance(found, loss, WallTime{8'599'000}).value());
  EXPECT_TRUE(storage::is_accepted(found, loss));
  EXPECT_TRUE(storage::lapse_acceptance(found, loss, WallTime{8'601'000}).value());
  EXPECT_FALSE(storage::is_accepted(found, loss));
}

TEST_F(StartTable, a_lost_identity_needs_peers) {
  live(3);
  disk.erase(identity_file);
  list(0);
  expect_refusal(damaged, "no file \"identity\"");
  list(3);
  expect_resync(damaged);
}

TEST_F(StartTable, the_bootstrap_record_of_another_cluster_needs_peers) {
  live(3);
  paxos::Cluster other = cluster_of(list(3));
  ++other.id.high;
  ASSERT_TRUE(storage::write_founding(directory(), {.enrolled = {}, .decree = {}, .cluster = other}));
  const auto report = storage::verify(register_format, disk, machine_paths, {});
  EXPECT_TRUE(!report && report.error().code == ErrorCode::corrupt);
  EXPECT_TRUE(repair_error().message.contains("were mixed"));
  list(0);
  expect_refusal(damaged, "were mixed");
  list(3);
  expect_resync(damaged);
}

TEST_F(StartTable, a_restored_directory_waits_for_the_other_listed_voters) {
  restore();
  list(3);
  EXPECT_TRUE(!start() && disk.holds("data/founding"));
  list(0);
  EXPECT_EQ(start().value().cluster.id.high, 5U);
}

TEST_F(StartTable, a_restored_directory_is_refused_beside_an_old_log) {
  restore();
  disk.plant(oldest_segment, "old");
  EXPECT_EQ(repair_error().code, ErrorCode::invalid);
  expect_refusal(unusable, "from before the restore");
}

TEST_F(StartTable, a_restored_directory_is_refused_with_a_damaged_snapshot) {
  restore();
  disk.plant("data/snapshots/00000000000000000005.snapshot", "noise");
  expect_refusal(damaged, "is damaged");
}

TEST_F(StartTable, a_directory_that_waits_for_its_cluster_does_not_start_standalone) {
  list(3);
  EXPECT_FALSE(start());
  list(0);
  expect_refusal(unusable, "was created for a cluster");
}

TEST_F(StartTable, a_damaged_log_is_cut_only_with_peers) {
  live(1);
  damage_second_entry();
  list(0);
  expect_refusal(damaged, "see what would be lost");
  list(1);
  options.is_library = true;
  expect_refusal(damaged, "The first damage is a corrupt record");
  list(3);
  expect_repair();
}

TEST_F(StartTable, a_member_that_may_have_lost_its_vote_resyncs) {
  live(3);
  disk.erase(oldest_segment);
  disk.corrupt(identity_file, 30, 1);
  expect_resync(damaged);
}

TEST_F(StartTable, a_crash_during_that_resync_does_not_bring_the_old_vote_back) {
  live(3);
  disk.corrupt(oldest_segment, 9, 1);
  disk.cut_off(oldest_segment, 2 * formats::log_block_bytes);
  disk.corrupt(identity_file, 30, 1);
  peers.has_found_leader = true;
  after_each_crash([this] { EXPECT_FALSE(start()) << "the old incarnation runs again"; });
}

TEST_F(StartTable, a_crash_during_the_start_does_not_end_the_doubt_about_a_lost_slot) {
  live(3);
  disk.corrupt(identity_file, 30, 1);
  after_each_crash([this] { EXPECT_TRUE(start().value().stored.log.may_lack_last); });
}

TEST_F(StartTable, data_is_not_set_aside_for_a_read_error_that_has_passed) {
  live(3);
  disk.corrupt(identity_file, 30, 1);
  disk.fail_reads(oldest_segment, 0);
  options.logger.sink = [this](host::LogLevel, std::string_view) { disk.mend_sectors(); };
  peers.has_found_leader = true;
  {
    const auto data = host::open_data(options, disk, peers);
    EXPECT_TRUE(!data && data.error().message.contains("can be read again"));
  }
  EXPECT_EQ(start().value().stored.log.entries.size(), 3U);
}

TEST_F(StartTable, an_import_does_not_start_without_its_snapshot) {
  ASSERT_TRUE(storage::DataDirectory::open(register_format, disk, machine_paths,
                                           {.cluster_high = 5, .node = NodeId{1}, .incarnation_high = 1}));
  options.needs_snapshot = [](const storage::DataDirectory&) { return true; };
  const auto report = storage::verify(register_format, disk, machine_paths, {}, false, {}, options.needs_snapshot);
  EXPECT_EQ(report.value().verdict, storage::Verdict::stops_start);
  expect_refusal(damaged, "is damaged");
}

TEST_F(StartTable, an_unfinished_repair_goes_on_standalone_only_once_its_loss_is_accepted) {
  live(1);
  damage_second_entry();
  expect_repair();
  expect_repair();
  list(0);
  expect_refusal(damaged, "add the server lines");
  const storage::StoredLoss loss = directory().loss().value();
  ASSERT_TRUE(storage::write_acceptance(directory(), loss, WallTime{}));
  expect_repair();
}

TEST_F(StartTable, one_of_several_voters_does_not_start_standalone) {
  live(3);
  list(0);
  expect_refusal(unusable, "server 2, 3 is also a voter");
}

TEST_F(StartTable, the_only_voter_does_not_start_as_an_observer) {
  live(1);
  list(3);
  options.cluster.servers.front().observer = true;
  expect_refusal(unusable, "its line says observer");
}

TEST_F(StartTable, the_only_voter_first_asks_the_listed_servers) {  // F-704
  live(1);
  list(3);
  EXPECT_TRUE(!start() && seen.checks_for);
  peers.has_found_member = false;
  EXPECT_TRUE(start());
}

}  // namespace
}  // namespace quorate::sim
