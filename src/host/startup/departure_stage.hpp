#pragma once

// DepartureStage is the part of a start that carries out a member's decision to leave its cluster after an accepted
// loss. A member that follows another one sets its data aside. The one whose data goes on first writes a
// rescued directory into the folder `successor`, and replaces its own only when that is complete. A start after a crash
// continues where the last one ended.

#include <optional>
#include <string>

#include "host/disk/loss_files.hpp"
#include "host/startup/opened_data.hpp"
#include "host/startup/start_options.hpp"

namespace quorate::host {

class DepartureStage {
 public:
  DepartureStage(const StartOptions& options, storage::Disk& disk)
      : options_(options), disk_(disk), staging_(options.paths.data + "/successor") {}

  // Reads whether this directory has yet to leave. Call it first. All errors of this class are those of the disk.
  Result<bool> is_due();
  // Takes the next step of a departure that is due, or withdraws it. The directory must not be locked.
  Result<void> leave(StartEnvironment& environment);
  // Whether `opened` is the data from which the successor is to start.
  [[nodiscard]] bool must_found(const OpenedData& opened) const;
  // Writes the successor's directory, or takes the decision back if the data has changed. The start then begins again.
  Result<void> found(OpenedData opened, StartEnvironment& environment);
  // Sets RepairStats::accepted_loss.
  void report(OpenedData& opened, WallTime now) const;

 private:
  Result<void> review(StartEnvironment& environment);
  Result<void> withdraw();
  Result<void> install();
  Result<void> move_in(storage::DataDirectory& directory, const storage::DataDirectory& staged,
                       const paxos::FoundingState& state);
  Result<void> clear_staging();
  [[nodiscard]] std::string describe() const;

  const StartOptions& options_;
  storage::Disk& disk_;
  const std::string staging_;
  std::optional<Departure> departure_;
  bool is_staged_ = false;  // The successor's directory is complete.
};

}  // namespace quorate::host
