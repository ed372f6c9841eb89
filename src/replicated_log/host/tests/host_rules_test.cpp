// Tests the startup and disk code of src/replicated_log/host in situations that random simulated runs rarely produce.
// One simulated machine runs the production classes. The test plays that machine's peers, and decides which of its disk
// threads stalls.

#include <algorithm>
#include <deque>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "replicated_log/host/disk/storage_service.hpp"
#include "replicated_log/host/startup/open_data.hpp"
#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/storage/segment/segment.hpp"
#include "replicated_log/storage/snapshot/install.hpp"
#include "simulation/sim/cluster/machine_start.hpp"
#include "simulation/sim/cluster/place.hpp"
#include "simulation/sim/kernel/disk.hpp"
#include "simulation/sim/registers/register_store.hpp"

namespace quorate::sim {
namespace {

constexpr std::size_t host_block_bytes = 4096;

class OneRegister final : public node::Application {
 public:
  bool execute(const node::Committed& committed) override {
    store.apply(committed);
    return true;
  }
  [[nodiscard]] std::uint64_t digest() const override { return store.digest(); }
  [[nodiscard]] node::StateSize size() const override { return {}; }
  [[nodiscard]] Settings settings() const override { return {.last_time = store.time()}; }
  void begin_snapshot(formats::ItemWriter write) override { store.write_items(write); }
  [[nodiscard]] std::unique_ptr<node::DetachedState> load() const override {
    return std::make_unique<RegisterStore>(1);
  }
  void install(const formats::SnapshotHeader& /*header*/, node::DetachedState& state) override {
    std::swap(store, static_cast<RegisterStore&>(state));
  }
  [[nodiscard]] bool is_intact() const override { return !is_wrong; }

  RegisterStore store{1};
  bool is_wrong = false;
};

// Server `id` of a cluster whose initial voters are 1 to `voters`. Its configuration file lists servers 1 to `listed`.
class HostMachine final : private host::DiskEnvironment {
 public:
  HostMachine(std::uint64_t id, std::uint64_t voters, std::uint64_t listed) {
    options_.format = &register_format;
    options_.paths = machine_paths;
    options_.wal.segment_bytes = 64 * host_block_bytes;
    options_.node = NodeId{id};
    raft::Configuration initial;
    for (std::uint64_t each = 1; each <= listed; ++each) {
      const std::string address = place_of(NodeId{each}, raft::MemberRole::voter);
      options_.cluster.servers.push_back(node::parse_line(NodeId{each}, address).value());
      if (each <= voters) {
        initial.members.push_back({.id = NodeId{each}, .incarnation_high = each, .address = address});
      }
    }
    surroundings.fresh = {.node = NodeId{id}, .incarnation_high = id};
    surroundings.cluster = cluster_of(initial);
    surroundings.sink = [this] { return application.store.sink(); };
    start();
  }

  void start() {
    application.store = RegisterStore(1);
    host::OpenedData data = host::open_data(options_, disk, surroundings).value();
    const node::NodeConfig config{
        .raft = {.self = options_.node},
        .stream = {
            .server = options_.node, .incarnation = raw(options_.node), .start = data.directory->identity().starts}};
    member = std::make_unique<node::Node>(application, register_format, config, std::move(data.stored), Blob::copy("0"),
                                          Prng(1));
    host::DiskEnvironment& environment = *this;
    files = std::make_unique<host::StorageService>(host::StorageOptions{}, std::move(data.directory),
                                                   std::move(data.wal), data.findings, *member, environment);
    settle();
  }
  void crash() {
    tasks_.clear();
    files.reset();
    member.reset();
    disk.restart();
  }
  // Runs the event loop until no work is left.
  void settle(bool wants_snapshot = false) {
    for (int turn = 0; turn < 10; ++turn) {
      node::Output output;
      member->tick(now_, wall_time());
      member->take_output(output);
      appended.insert(appended.end(), output.append.begin(), output.append.end());
      sent.insert(sent.end(), output.send.begin(), output.send.end());
      files->log().stage(output);
      files->log().flush(false);
      files->catch_up()->obey(output);
      run_tasks();
      files->report_durable();
      member->apply(SIZE_MAX);
      (void)files->step_snapshot(wants_snapshot && turn == 0, now_);
      files->end_turn(/*is_idle=*/false);
    }
  }
  void pass_seconds(int seconds) {
    for (; seconds > 0; --seconds) {
      now_ = after_ms(now_, 1000);
      files->tick(now_);
      settle();
    }
  }
  // Writes `value`. The command is padded with 'x', so that its log record spans several disk blocks.
  void write(std::int64_t value) {
    member->writes().enqueue({}, formats::opaque_kind, encode(RegisterWrite{.value = value}, 3 * host_block_bytes));
    settle();
  }
  void receive(NodeId from, raft::Message message) {
    EXPECT_TRUE(member->step(from, std::move(message)));
    settle();
  }
  [[nodiscard]] std::string open_segment() const {
    return storage::segment_path(files->directory(), files->log().wal().extent().last);
  }
  [[nodiscard]] std::size_t first_write_in(const std::string& segment) const {
    return disk.contents(segment).find("xxxxxxxx");
  }
  // Crashes, and tears the record of the first write as a power failure during its flush would.
  void crash_with_torn_write() {
    const std::string segment = open_segment();
    crash();
    disk.overwrite(segment, (first_write_in(segment) / host_block_bytes + 1) * host_block_bytes,
                   std::string(4 * host_block_bytes, '\0'));
  }

  Disk disk;
  MachineStart surroundings;
  OneRegister application;
  std::unique_ptr<node::Node> member;
  std::unique_ptr<host::StorageService> files;
  std::optional<host::DiskThread> stalled;
  std::vector<raft::Entry> appended;
  std::vector<formats::PeerEnvelope> sent;

 private:
  [[nodiscard]] MonoTime now() const override { return now_; }
  [[nodiscard]] WallTime wall_time() const override { return WallTime{raw(now_) / 1000}; }
  void run_on_loop(host::Task task) override { tasks_.emplace_back(std::nullopt, std::move(task)); }
  void run_on(host::DiskThread thread, host::Task task) override { tasks_.emplace_back(thread, std::move(task)); }
  void run_tasks() {
    const auto may_run = [this](const auto& each) { return !each.first || each.first != stalled; };
    for (auto due = std::ranges::find_if(tasks_, may_run); due != tasks_.end();
         due = std::ranges::find_if(tasks_, may_run)) {
      host::Task task = std::move(due->second);
      tasks_.erase(due);
      task();
    }
  }

  host::StartOptions options_;
  MonoTime now_{1'000'000};
  std::deque<std::pair<std::optional<host::DiskThread>, host::Task>> tasks_;
};

// Returns server 2 of a cluster of three. It has acknowledged two entries: the no-op of term 1, and one write.
std::unique_ptr<HostMachine> follower_with_a_write() {
  HostMachine leader(1, 1, 1);
  leader.write(7);
  auto follower = std::make_unique<HostMachine>(2, 3, 3);
  raft::LogId before;
  for (raft::Entry entry : {leader.appended.front(), leader.appended.back()}) {
    // Renumber the entries, because the leader's single-voter configuration entry between them is left out.
    entry.index = next(before.index);
    follower->receive(
        NodeId{1},
        raft::AppendRequest{
            .term = entry.term, .previous = before, .sequence = raw(entry.index), .entries = std::vector{entry}});
    before = {.term = entry.term, .index = entry.index};
  }
  EXPECT_EQ(follower->member->core().durable_index(), Index{2});
  return follower;
}

bool grants_vote(HostMachine& voter, Index last) {
  voter.sent.clear();
  voter.receive(NodeId{3}, raft::VoteRequest{.term = next(voter.member->core().term()),
                                             .last = {.term = Term{1}, .index = last},
                                             .is_transfer = true});
  return std::ranges::any_of(voter.sent, [](const formats::PeerEnvelope& envelope) {
    const auto* const reply = std::get_if<raft::VoteReply>(std::get_if<raft::Message>(&envelope.message));
    return reply != nullptr && reply->is_granted;
  });
}

TEST(HostRules, a_server_whose_last_record_is_torn_does_not_vote_at_once) {
  const std::unique_ptr<HostMachine> intact = follower_with_a_write();
  intact->crash();
  intact->start();
  EXPECT_TRUE(grants_vote(*intact, Index{2}));

  const std::unique_ptr<HostMachine> torn = follower_with_a_write();
  torn->crash_with_torn_write();
  torn->start();
  ASSERT_EQ(torn->member->core().log().last().index, Index{1});
  ASSERT_FALSE(torn->member->core().repair().is_active());
  EXPECT_FALSE(grants_vote(*torn, Index{1}));
}

TEST(HostRules, the_mark_shows_that_an_older_write_was_not_torn_but_lost) {
  const std::unique_ptr<HostMachine> follower = follower_with_a_write();
  follower->pass_seconds(2);
  ASSERT_EQ(follower->member->core().term(), Term{1}) << "a new term would write the mark too";
  follower->crash_with_torn_write();
  follower->start();
  EXPECT_TRUE(follower->member->core().repair().is_active());
}

TEST(HostRules, a_sole_voter_does_not_elect_itself_if_its_cluster_has_grown) {  // R-421, F-706
  HostMachine machine(1, 1, 3);
  ASSERT_EQ(machine.member->core().role(), raft::Role::leader);
  machine.crash();
  machine.surroundings.has_found_member = true;
  machine.start();
  EXPECT_EQ(machine.member->core().role(), raft::Role::follower);
}

TEST(HostRules, a_snapshot_of_a_wrong_state_is_not_kept) {
  HostMachine machine(1, 1, 1);
  machine.write(7);
  machine.settle(/*wants_snapshot=*/true);
  const Index sound = machine.member->applied();
  ASSERT_TRUE(machine.disk.holds(storage::snapshot_path(machine.files->directory(), sound)));
  machine.write(8);
  ASSERT_EQ(machine.member->applied(), next(sound));
  machine.application.is_wrong = true;
  machine.settle(/*wants_snapshot=*/true);
  EXPECT_FALSE(machine.disk.holds(storage::snapshot_path(machine.files->directory(), next(sound))));
  EXPECT_TRUE(machine.member->has_diverged());
}

TEST(HostRules, a_damaged_segment_stays_until_a_snapshot_has_replaced_it) {
  HostMachine machine(1, 1, 1);
  machine.write(7);
  machine.write(8);
  const std::string segment = machine.open_segment();
  machine.disk.corrupt(segment, machine.first_write_in(segment), 1);
  machine.stalled = host::DiskThread::snapshots;
  machine.pass_seconds(10);
  ASSERT_EQ(machine.files->repairs().found, 1U);
  EXPECT_TRUE(machine.disk.holds(segment));
  machine.stalled.reset();
  machine.pass_seconds(10);
  EXPECT_FALSE(machine.disk.holds(segment));
  machine.crash();
  machine.start();
  EXPECT_EQ(machine.application.store.value(0), 8);
}

// Makes the leader write a value and take a snapshot. Returns the whole snapshot as one chunk.
raft::SnapshotChunk take_whole_snapshot(HostMachine& leader) {
  leader.write(7);
  leader.settle(/*wants_snapshot=*/true);
  const raft::LogId point = leader.member->core().log().last();
  const std::string bytes = leader.disk.contents(storage::snapshot_path(leader.files->directory(), point.index));
  return {.term = point.term,
          .id = {.point = point, .configuration = leader.member->state().configuration_entry()},
          .total = bytes.size(),
          .bytes = Blob::copy(bytes)};
}

TEST(HostRules, an_own_snapshot_does_not_go_on_after_the_leaders_is_installed) {
  HostMachine leader(1, 1, 1);
  const raft::SnapshotChunk whole = take_whole_snapshot(leader);
  HostMachine joiner(2, 1, 2);
  raft::AppendRequest first{.term = whole.term, .previous = {}, .entries = std::vector{leader.appended.front()}};
  first.commit = Index{1};
  joiner.receive(NodeId{1}, first);
  joiner.stalled = host::DiskThread::snapshots;
  joiner.settle(/*wants_snapshot=*/true);
  ASSERT_TRUE(joiner.files->snapshotter().is_running());
  joiner.receive(NodeId{1}, whole);
  joiner.stalled.reset();
  joiner.settle();
  EXPECT_EQ(joiner.application.store.value(0), 7);
  EXPECT_EQ(joiner.files->snapshotter().newest(), whole.id.point.index);
}

TEST(HostRules, the_leaders_snapshot_is_not_used_while_the_log_has_no_space) {
  HostMachine leader(1, 1, 1);
  const raft::SnapshotChunk whole = take_whole_snapshot(leader);
  const raft::LogId point = whole.id.point;
  HostMachine joiner(2, 1, 2);
  joiner.receive(NodeId{1}, raft::AppendRequest{.term = point.term, .previous = {}, .entries = {}});
  joiner.stalled = host::DiskThread::flush;
  joiner.receive(NodeId{1}, whole);
  // The snapshot is now on disk. Delete the spare log segments and fill the disk, so that the log cannot start a
  // segment.
  const std::string folder = joiner.files->directory().log_directory();
  const std::vector<std::string> names = joiner.disk.list(folder).value();
  for (const std::string& name : names) {
    if (name.starts_with("spare")) {
      joiner.disk.erase(fmt::format("{}/{}", folder, name));
    }
  }
  joiner.disk.set_capacity(joiner.disk.used_bytes());
  joiner.stalled.reset();
  joiner.settle();
  ASSERT_FALSE(joiner.files->failure());
  EXPECT_EQ(joiner.member->applied(), Index{});

  joiner.disk.set_capacity(UINT64_MAX);
  joiner.pass_seconds(3);
  joiner.receive(NodeId{1}, whole);
  EXPECT_EQ(joiner.application.store.value(0), 7);
}

}  // namespace
}  // namespace quorate::sim
