#pragma once

// Checks that a dry run predicts what a server really does at startup. Whether that behaviour is correct is
// left to other checkers, which know the disk's real contents.

#include <optional>
#include <string>

#include "replicated_log/host/startup/opened_data.hpp"
#include "replicated_log/host/startup/start_plan.hpp"
#include "simulation/sim/cluster/machine_start.hpp"
#include "simulation/sim/kernel/disk.hpp"

namespace quorate::sim {

class StartForecast {
 public:
  // Makes the dry run. It uses a copy of the disk, so that pending one-time faults still hit the real startup.
  StartForecast(const host::StartOptions& options, const Disk& disk);

  // Call these two after host::open_data() has returned `data`. was_disturbed() returns whether startup was hit by a
  // fault that a dry run cannot predict: a one-time I/O error, a crash, or a failed write.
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
