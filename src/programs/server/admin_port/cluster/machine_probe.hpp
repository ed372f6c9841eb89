#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "programs/server/config/config.hpp"
#include "programs/server/process/worker.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::server {

// Asks the operating system about the host, its disks and its memory. A failing disk can block those calls, so they run
// on a thread that starts with the first request. Main loop only.
class MachineProbe {
 public:
  static constexpr std::int64_t wait_ms_max = 500;  // Shorter than a survey's timeout for a report.

  using Receiver = std::move_only_function<void(const std::optional<admin::MachineReport>&)>;

  // `inbox` is the main loop's, and outlives the probe.
  MachineProbe(const Config& config, Inbox& inbox) : config_(config), inbox_(inbox) {}

  // Calls `receiver` in a later loop iteration. It gets nullopt if the probe takes longer than wait_ms_max.
  void ask(Receiver receiver, MonoTime now);
  // Checks the timeout. Call it in every loop iteration.
  void keep_time(MonoTime now);

 private:
  void answer(const std::optional<admin::MachineReport>& report);

  const Config& config_;
  Inbox& inbox_;
  std::vector<Receiver> waiting_;  // ClusterMonitor limits how many inquiries are in progress.
  MonoTime deadline_{};
  bool is_busy_ = false;
  std::unique_ptr<Worker> worker_;
};

}  // namespace quorate::server
