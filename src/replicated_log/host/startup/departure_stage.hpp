#pragma once

// After an accepted loss, the members leave their cluster, and a new one starts from one member's data.
// DepartureStage carries that out during a start.
//
// The chosen member writes a rescued data directory into the folder `successor`, and replaces its own data only when
// that is complete. The other members set their data aside. After a crash, the next start continues the work. It also
// finishes a restore or a rescue that was interrupted after it had written the new data.

#include <optional>
#include <string>

#include "replicated_log/host/disk/loss_files.hpp"
#include "replicated_log/host/startup/empty_guard.hpp"
#include "replicated_log/host/startup/opened_data.hpp"
#include "replicated_log/host/startup/staged_state.hpp"
#include "replicated_log/host/startup/start_options.hpp"

namespace quorate::host {

class DepartureStage {
 public:
  DepartureStage(const StartOptions& options, storage::Disk& disk)
      : options_(options),
        disk_(disk),
        successor_(*options.format, disk, options.paths.data, "successor"),
        restore_(*options.format, disk, options.paths.data, restore_folder) {}

  // Returns whether a departure is recorded and still unfinished. Call it first. The methods of this class return disk
  // errors.
  Result<bool> is_due();
  // Takes the next step of the departure, or cancels it if more data has become readable. The directory must not be
  // locked.
  Result<void> leave(StartEnvironment& environment);
  // Whether the new cluster is to start from the data in `opened`.
  [[nodiscard]] bool must_found(const OpenedData& opened) const;
  // Writes the new cluster's directory, or cancels the departure if the data has changed. The caller then repeats the
  // start.
  Result<void> found(OpenedData opened, StartEnvironment& environment);
  // Writes the new cluster's directory from a directory under another server number. Call leave() next.
  Result<void> found_from_copy(const storage::DataDirectory& directory, node::StoredLog stored,
                               StartEnvironment& environment);
  // Removes what an interrupted restore has left in a directory that now belongs to a cluster.
  Result<void> discard_restore() { return restore_.discard(); }
  // Sets RepairStats::accepted_loss.
  void report(OpenedData& opened, WallTime now) const;

 private:
  Result<void> review(StartEnvironment& environment);
  Result<void> withdraw();
  Result<void> install();
  Result<void> stage(node::StoredLog stored, bool is_file_copy, StartEnvironment& environment);
  [[nodiscard]] std::string describe() const;

  const StartOptions& options_;
  storage::Disk& disk_;
  StagedState successor_;
  StagedState restore_;
  std::optional<Departure> departure_;
  bool is_staged_ = false;    // One of the two staged states is complete.
  bool is_restored_ = false;  // It is the one that a command has written.
};

}  // namespace quorate::host
