#pragma once

// StartForecast makes a dry run before a simulated start, and compares it with what the start then does. It
// checks only that the two agree. Other checkers, which know the disk's real contents, check that the start is right.

#include <optional>
#include <string>

#include "host/startup/opened_data.hpp"
#include "host/startup/start_plan.hpp"
#include "sim/cluster/machine_start.hpp"
#include "sim/kernel/disk.hpp"

namespace quorate::sim {

class StartForecast {
 public:
  // The dry run uses a copy of the disk, so that it uses up no fault that is meant for the start.
  StartForecast(const host::StartOptions& options, const Disk& disk);

  // Call these after the start.
  // Whether the start has met a fault that no dry run can foresee: a single failed call, a crash, or a failed write.
  [[nodiscard]] bool was_disturbed(const host::Started<host::OpenedData>& data) const;
  [[nodiscard]] std::optional<std::string> find_difference(const MachineStart& start,
                                                           const host::Started<host::OpenedData>& data) const;

 private:
  [[nodiscard]] bool fits_outcome(const MachineStart& start, const host::Started<host::OpenedData>& data) const;

  const Disk& disk_;
  const std::string identity_before_;
  const bool had_faults_;
  const bool had_call_fault_;
  host::Forecast forecast_;
  bool has_written_ = false;  // The dry run has changed its disk.
};

}  // namespace quorate::sim
