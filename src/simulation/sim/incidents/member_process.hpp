#pragma once

// A running member in an incident: the production host::Member with a replica, one client loop and the journal. Unlike
// sim::Server it assumes nothing about its cluster, because incidents replace clusters and exchange directories.

#include <deque>
#include <functional>
#include <optional>

#include "replicated_log/host/member/member.hpp"
#include "replicated_log/host/startup/opened_data.hpp"
#include "simulation/sim/cluster/transport.hpp"
#include "simulation/sim/kernel/alarm.hpp"
#include "support/base/generic/immovable.hpp"
#include "zookeeper/history/recorder.hpp"
#include "zookeeper/journal/journal.hpp"
#include "zookeeper/replica/front/front.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::sim::incidents {

inline constexpr const char* super_secret = "super:secret";

[[nodiscard]] replica::Restored restored_from(node::StoredLog stored, tree::Tree tree);

class MemberProcess final : private host::DiskEnvironment,
                            private host::MemberEnvironment,
                            private host::MemberApplication,
                            private host::MemberObserver,
                            private Immovable {
 public:
  // `on_end` is called when the member wants to stop or restart. It may destroy this object.
  MemberProcess(const Surroundings& around, const Clock& clock, const host::PeerOptions& options, host::OpenedData data,
                tree::Tree tree, std::function<void()> on_end);
  ~MemberProcess() override {
    tasks_.clear();
    hung_flushes_.clear();
  }

  // Flushes the log as a clean stop does, and returns what the process would do next.
  host::RestartReason shut_down();
  // From now on no flush of the log completes, and the process can only be killed.
  void hang_disk() { is_disk_hung_ = true; }
  void take_snapshot() { wants_snapshot_ = true; }
  // Schedules a turn of the event loop. Call it after giving work to the front.
  void wake();

  [[nodiscard]] bool takes_clients() const;
  [[nodiscard]] const replica::Replica& replica() const { return replica_; }
  [[nodiscard]] replica::Front& front() { return front_; }
  [[nodiscard]] host::Member& member() { return *member_; }
  [[nodiscard]] std::uint64_t cluster() const { return journal_.config().cluster_high; }
  [[nodiscard]] MonoTime now() const override { return clock_.monotonic(around_.scheduler.now()); }

 private:
  void turn(host::Member::Wakeup wakeup);
  void run_task();
  void serve_clients();

  [[nodiscard]] WallTime wall_time() const override { return clock_.wall(around_.scheduler.now()); }
  void run_on(host::DiskThread thread, host::Task task) override;
  void run_on_loop(host::Task task) override { tasks_.push_back(std::move(task)); }
  void flush_all() override;
  [[nodiscard]] bool has_work() const override { return false; }
  [[nodiscard]] MonoTime deadline(MonoTime now) const override;
  void take_requests(MonoTime /*now*/) override { serve_clients(); }
  void on_output(const node::Output& output, MonoTime now) override;
  bool apply(std::int64_t budget_ms) override;
  [[nodiscard]] bool wants_snapshot(MonoTime /*now*/) override { return std::exchange(wants_snapshot_, false); }
  void deliver(MonoTime /*until*/) override { serve_clients(); }
  void tick(MonoTime now) override;

  Surroundings around_;
  const Clock& clock_;
  std::function<void()> on_end_;
  std::deque<host::Task> tasks_;  // The work of the disk threads, and its results for the loop.
  std::deque<host::Task> hung_flushes_;
  bool is_disk_hung_ = false;
  journal::Journal journal_;
  std::optional<history::Recorder> recorder_;
  std::uint64_t blocks_written_ = 0;
  replica::Replica replica_;
  replica::Mailbox mail_;
  replica::FrontNews news_;
  replica::FrontOutput output_;
  replica::Front front_;
  host::StorageService storage_;
  std::optional<Transport> transport_;
  std::vector<host::TransportEvent> events_;
  std::optional<host::Member> member_;
  Alarm timer_;
  bool wants_snapshot_ = false;
};

}  // namespace quorate::sim::incidents
