#include "replicated_log/node/members/disk_handover.hpp"

#include <cstddef>
#include <cstdint>
#include <gtest/gtest.h>
#include <map>
#include <variant>
#include <vector>

#include "replicated_log/raft/testing/cluster.hpp"

namespace quorate::node {
namespace {

// Five voters have disks whose flush times the test sets. A choice is only returned, so the leader stays.
class SlowLeader : public ::testing::Test {
 protected:
  struct TimedDisk {
    std::int64_t flush_ms = step_ms;
    std::int64_t running_ms = 0;
    std::size_t writes = 0;  // The running flush covers this many.
    std::int64_t latest_ms = 0;
  };
  static constexpr std::int64_t step_ms = 5;

  // Returns the id of the follower with this number, from 1 to 4.
  [[nodiscard]] unsigned follower(unsigned number) const { return ((leader_ + number - 1) % 5) + 1; }
  void set_all_disks(std::int64_t flush_ms) {
    for (unsigned id = 1; id <= 5; ++id) {
      disks_[id].flush_ms = flush_ms;
    }
  }
  void run_disk(unsigned id) {
    raft::testing::Server& server = cluster_.server(id);
    TimedDisk& disk = disks_[id];
    disk.writes = disk.running_ms == 0 ? server.writes.size() : disk.writes;
    disk.running_ms += disk.writes > 0 ? step_ms : 0;
    if (server.is_up && disk.running_ms >= disk.flush_ms) {
      for (; disk.writes > 0; --disk.writes) {
        cluster_.finish_write(server);
      }
      disk.latest_ms = disk.running_ms;
      disk.running_ms = 0;
    }
  }
  // Returns the server that is chosen within this time, or 0. With `write_every_ms` of 0, nothing is written.
  std::uint64_t choice_within(std::int64_t milliseconds, std::int64_t write_every_ms = 25) {
    for (auto& [id, server] : cluster_.servers()) {
      server.is_stalled = true;  // Only run_disk() completes writes.
    }
    NodeId choice{};
    for (std::int64_t passed = 0; passed < milliseconds && choice == NodeId{}; passed += step_ms) {
      if (write_every_ms > 0 && passed % write_every_ms == 0) {
        EXPECT_TRUE(cluster_.propose(leader_, "write"));
      }
      handover_.observe(cluster_.clock_of(leader_), 1000 * disks_[leader_].latest_ms);
      cluster_.settle();
      cluster_.advance(1000 * step_ms);
      for (unsigned id = 1; id <= 5; ++id) {
        run_disk(id);
      }
      cluster_.settle();
      handover_.observe(cluster_.clock_of(leader_), 1000 * disks_[leader_].latest_ms);
      choice = handover_.choose(cluster_.clock_of(leader_));
    }
    return raw(choice);
  }
  // Leaves the leader with follower 1, and with follower 2, which needs entries that are only on the leader's disk.
  // Nothing commits until the leader has read them, and it never does. Returns the choice within this time, or 0.
  std::uint64_t choice_while_reading(std::int64_t leader_flush_ms, std::int64_t milliseconds) {
    cluster_.crash(follower(2));
    EXPECT_EQ(choice_within(1000, 100), 0U);
    cluster_.compact(leader_);
    cluster_.crash(follower(3));
    cluster_.crash(follower(4));
    disks_[leader_].flush_ms = leader_flush_ms;
    EXPECT_EQ(choice_within(200, 1000), 0U);
    raft::Core& core = cluster_.core(leader_);
    core.unreachable(NodeId{follower(2)}, /*is_undelivered=*/false);
    NodeId choice{};
    for (std::int64_t passed = 0; passed < milliseconds && choice == NodeId{}; passed += 50) {
      const MonoTime now = after_ms(cluster_.clock_of(leader_), passed);
      raft::Output output;
      core.tick(now);
      core.take_output(output);
      for (const auto& [to, message] : output.send) {
        const auto* heartbeat = std::get_if<raft::Heartbeat>(&message);
        if (heartbeat != nullptr && (raw(to) == follower(1) || raw(to) == follower(2))) {
          EXPECT_TRUE(core.step(to, raft::HeartbeatReply{.term = core.term(), .round = heartbeat->round}));
        }
        const auto* append = std::get_if<raft::AppendRequest>(&message);
        if (append != nullptr && raw(to) == follower(2) && append->sequence != 0) {
          EXPECT_TRUE(core.step(
              to, raft::AppendReply{
                      .term = core.term(), .is_accepted = true, .match = append->previous.index, .hint = {}}));
        }
      }
      handover_.observe(now, 1000 * leader_flush_ms);
      choice = handover_.choose(now);
    }
    EXPECT_EQ(core.role(), raft::Role::leader);
    return raw(choice);
  }

  raft::testing::Cluster cluster_{std::vector<unsigned>{1, 2, 3, 4, 5},
                                  raft::Config{.codec = raft::testing::test_codec()}, 1};
  unsigned leader_ = cluster_.elect();
  std::map<unsigned, TimedDisk> disks_;
  DiskHandover handover_{cluster_.core(leader_)};
};

TEST_F(SlowLeader, hands_over_to_the_voter_with_the_fast_disk_and_waits_twice_as_long_the_next_time) {
  set_all_disks(40);
  disks_[follower(3)].flush_ms = step_ms;
  EXPECT_EQ(choice_within(4500), 0U);
  EXPECT_EQ(choice_within(1000), follower(3));
  EXPECT_EQ(choice_within(9500), 0U);
  EXPECT_EQ(choice_within(1000), follower(3));
}

TEST_F(SlowLeader, stays_if_no_disk_is_clearly_faster) {
  set_all_disks(100);
  EXPECT_EQ(choice_within(8000), 0U);
  set_all_disks(35);
  disks_[leader_].flush_ms = 100;
  EXPECT_EQ(choice_within(8000, 200), 0U);
}

// The followers have flushed each write long before the leader's previous flush ends.
TEST_F(SlowLeader, times_only_entries_that_it_has_not_sent_yet) {
  set_all_disks(55);
  disks_[leader_].flush_ms = 200;
  EXPECT_EQ(choice_within(15'000, 100), 0U);
}

TEST_F(SlowLeader, stays_after_a_short_slowdown_and_after_two_stalls) {
  disks_[leader_].flush_ms = 40;
  EXPECT_EQ(choice_within(2000), 0U);
  EXPECT_EQ(choice_within(6000, 0), 0U) << "a pause in the writes is no evidence";
  disks_[leader_].flush_ms = step_ms;
  EXPECT_EQ(choice_within(1000), 0U);
  disks_[leader_].flush_ms = 1800;
  EXPECT_EQ(choice_within(12'000, 6000), 0U);
  EXPECT_NE(choice_within(6000, 6000), 0U);
}

TEST_F(SlowLeader, prefers_a_high_priority_skips_a_voter_that_is_not_ready_and_tries_another_next) {
  for (unsigned number = 1; number <= 4; ++number) {
    cluster_.core(leader_).set_priority_of(NodeId{follower(number)}, 10 * number);
  }
  handover_.note_readiness(NodeId{follower(4)}, /*is_ready=*/false);
  disks_[leader_].flush_ms = 40;
  EXPECT_EQ(choice_within(6000), follower(3));
  EXPECT_EQ(choice_within(11'000), follower(2));
}

TEST_F(SlowLeader, chooses_the_same_voter_again_if_that_has_taken_over) {
  const auto hand_over = [this](unsigned from, unsigned to) {
    for (auto& [id, server] : cluster_.servers()) {
      server.is_stalled = false;
    }
    cluster_.settle();
    ASSERT_TRUE(cluster_.core(from).transfer_leadership(NodeId{to}));
    cluster_.collect(cluster_.server(from));
    cluster_.settle();
    ASSERT_EQ(cluster_.core(leader_).leader(), NodeId{to});
    handover_.observe(cluster_.clock_of(leader_), 0);
  };
  for (int episode = 0; episode < 2; ++episode) {
    for (unsigned number = 1; number <= 4; ++number) {
      cluster_.core(leader_).set_priority_of(NodeId{follower(number)}, number == 2 ? 100 : 1);
    }
    disks_.clear();
    disks_[leader_].flush_ms = 40;
    ASSERT_EQ(choice_within(11'000), follower(2)) << "episode " << episode;
    hand_over(leader_, follower(2));
    hand_over(follower(2), leader_);
  }
}

TEST_F(SlowLeader, waits_for_the_preferred_voter_if_that_has_only_lost_a_probe) {
  for (unsigned number = 1; number <= 4; ++number) {
    cluster_.core(leader_).set_priority_of(NodeId{follower(number)}, number == 2 ? 100 : 1);
  }
  disks_[leader_].flush_ms = 40;
  EXPECT_EQ(choice_within(4925), 0U);
  disks_[follower(2)].flush_ms = 40;
  EXPECT_EQ(choice_within(200), 0U);
  disks_[follower(2)].flush_ms = step_ms;
  EXPECT_EQ(choice_within(500), follower(2));
}

TEST_F(SlowLeader, stays_while_every_quorum_needs_its_disk) {
  cluster_.crash(follower(3));
  cluster_.crash(follower(4));
  disks_[leader_].flush_ms = 40;
  EXPECT_EQ(choice_within(8000), 0U);
}

TEST_F(SlowLeader, hands_over_if_its_disk_starves_a_voter_that_the_quorum_needs) {
  EXPECT_EQ(choice_while_reading(100, 6000), follower(1));
}

TEST_F(SlowLeader, keeps_feeding_a_voter_if_no_disk_is_faster) {
  EXPECT_EQ(choice_while_reading(step_ms, 20'000), 0U);
}

}  // namespace
}  // namespace quorate::node
