#include "programs/server/disk/server_storage.hpp"

#include <gtest/gtest.h>

#include "programs/server/testing/opened_replica.hpp"
#include "programs/server/testing/raw_client.hpp"

namespace quorate::server {
namespace {

struct StorageRig : testing::OpenedReplica {
  StorageRig() { storage.log().stage(take_output()); }

  // Runs the tasks that the disk threads post, until `is_done` or the test's deadline.
  template <class Condition>
  void run_until(Condition is_done) {
    net::Poller poller;
    ASSERT_TRUE(poller.add(inbox.waker().number(), net::Interest::input_level, net::Tag{1}).has_value());
    std::vector<net::Ready> ready;
    std::vector<Task> tasks;
    const MonoTime end = after_ms(net::monotonic_now(), testing::patience_ms);
    while (!is_done() && net::monotonic_now() < end) {
      const MonoTime now = net::monotonic_now();
      poller.wait(now, storage.step_snapshot(false, now) ? now : end, ready);
      run_tasks(inbox, tasks);
    }
  }

  Inbox inbox;
  ClientLimits limits{{}};
  net::Poller main_poller;
  ClientLoops readers{config, 0, replica.tree(), limits, main_poller, inbox, {}};
  ServerStorage storage{config, std::move(data.directory), std::move(data.wal), data.findings, replica, readers,
                        inbox,  [](std::uint64_t) {}};
};

//
TEST(storage_service, the_replica_learns_of_an_entry_only_after_its_flush) {
  StorageRig rig;
  const Index last = rig.replica.core().log().last().index;
  EXPECT_FALSE(rig.storage.report_durable());
  EXPECT_LT(rig.replica.core().durable_index(), last);
  rig.storage.flush_all();
  EXPECT_TRUE(rig.storage.report_durable());
  EXPECT_EQ(rig.replica.core().durable_index(), last);
  EXPECT_FALSE(rig.storage.report_durable());
  EXPECT_FALSE(rig.storage.failure());
}

TEST(storage_service, takes_a_snapshot_only_when_one_is_wanted) {
  StorageRig rig;
  rig.storage.flush_all();
  rig.storage.report_durable();
  (void)rig.replica.apply(100);
  ASSERT_GT(rig.replica.applied(), Index{});
  EXPECT_FALSE(rig.storage.step_snapshot(false, net::monotonic_now()));
  EXPECT_FALSE(rig.storage.snapshotter().is_running());
  (void)rig.storage.step_snapshot(true, net::monotonic_now());
  rig.run_until([&rig] { return !rig.storage.snapshotter().is_running(); });
  EXPECT_EQ(rig.storage.snapshotter().newest(), rig.replica.applied());
}

}  // namespace
}  // namespace quorate::server
