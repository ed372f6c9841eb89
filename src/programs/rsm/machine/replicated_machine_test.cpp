// A member without peers or a disk, whose snapshots are loaded when the test says so.

#include "programs/rsm/machine/replicated_machine.hpp"

#include <gtest/gtest.h>

#include "programs/rsm/testing/group.hpp"
#include "replicated_log/node/rescue.hpp"

namespace quorate::rsm::testing {
namespace {

struct DeferringHost final : MachineHost {
  DeferringHost() : MachineHost(maker_of<Lines>([] { return std::make_unique<Lines>(); }), {}) {}
  void start_load(const std::shared_ptr<LoadJob>& job) override { started.push_back(job); }

  std::vector<std::shared_ptr<LoadJob>> started;
};

class Loads : public ::testing::Test {
 protected:
  static node::StoredLog empty_log() {
    node::StoredLog stored;
    node::hand_to_rescuer(stored.log, stored.header);
    return stored;
  }

  // Installs a snapshot whose only line is its index.
  void install(std::int64_t index) {
    std::string block;
    const auto save = [index](RecordWriter& out) { out.write_number(index); };
    ASSERT_TRUE(save_state(host_, save, {}, [&block](ByteView item) { block += item; }));
    const auto next_block = [block]() mutable { return quorate::Result<std::string>(std::exchange(block, {})); };
    StoredState state(host_);
    ASSERT_TRUE(state.sink().pull({.next_block = next_block}));
    formats::SnapshotHeader header;
    header.point.index = Index{static_cast<std::uint64_t>(index)};
    machine_.node().application().install(header, state);
  }
  // Runs the latest job, and returns the line of the state that is in use afterwards.
  std::string load() {
    host_.started.back()->run();
    return machine_.finish_load() ? dynamic_cast<const Lines&>(machine_.machine()).lines.at(0) : "none";
  }

  DeferringHost host_;
  StoredState none_{host_};
  ReplicatedMachine machine_{host_, none_, node::rescuer_config(), empty_log(), Prng(0), INT64_MAX};
};

TEST_F(Loads, a_read_whose_barrier_passes_with_a_snapshot_waits_for_the_load) {
  Call read{.kind = Call::Kind::read, .deadline = MonoTime{INT64_MAX}, .on_read = [](const auto& /*state*/) {}};
  MonoTime now{};
  ASSERT_TRUE(machine_.calls().take(read, now));
  const auto is_answered_after = [&](std::uint64_t barrier) {
    now = after_ms(now, 100);
    machine_.calls().tick(now);
    node::Output output;
    output.reads.push_back(barrier);
    machine_.on_output(output, now);
    return machine_.calls().has_callbacks();
  };
  install(7);
  EXPECT_FALSE(is_answered_after(1));
  EXPECT_EQ(load(), "7");
  EXPECT_TRUE(is_answered_after(2));
}

TEST_F(Loads, only_the_newest_snapshot_waits_behind_a_running_load) {
  for (const int index : {7, 8, 9}) {
    install(index);
  }
  EXPECT_EQ(load(), "7");
  EXPECT_EQ(machine_.applied(), Index{7});
  EXPECT_FALSE(machine_.node().application().may_snapshot());
  EXPECT_EQ(load(), "9");
  EXPECT_TRUE(machine_.node().application().may_snapshot());
  EXPECT_EQ(host_.started.size(), 2U);
}

TEST_F(Loads, an_abandoned_load_is_neither_used_nor_a_failure) {
  install(7);
  machine_.abandon_jobs();
  EXPECT_EQ(load(), "none");
  EXPECT_EQ(machine_.failure(), std::nullopt);
}

TEST_F(Loads, a_list_of_members_that_cannot_be_read_again_begins_no_change) {
  const auto begins_change = [this](ByteView list) {
    const raft::Entry entry{.index = Index{1}, .kind = raft::EntryKind::command, .command = {}};
    node::Committed committed;
    committed.entry = &entry;
    committed.command.kind = set_members_kind;
    committed.body = list;
    machine_.node().application().execute(committed);
    return machine_.node().state().pending_change().has_value();
  };
  EXPECT_FALSE(begins_change("server.2=[]:7001:1:participant"));
  EXPECT_TRUE(begins_change("server.2=b:7001:1:participant"));
}

}  // namespace
}  // namespace quorate::rsm::testing
