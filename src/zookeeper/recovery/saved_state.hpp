#pragma once

// Reads the state from which a new cluster can go on: a data directory or a backup, with or without the changes of a
// journal.

#include <string>

#include "zookeeper/recovery/point_in_time.hpp"
#include "zookeeper/replica/survivor.hpp"

namespace quorate::recovery {

struct SavedState {
  replica::Restored restored;
  paxos::Backup backup;  // Servers that read the same state get the same value.
  formats::DataEnd end;
  std::string warnings{};  // Whole lines about what a journal could not supply.
};

// Loads the snapshot into `tree`, and reads the log. It returns the errors of storage::recover().
Result<storage::Inspection> load_directory(const Environment& environment, storage::DataDirectory& directory,
                                           tree::Tree& tree);
// Moves the results of load_directory() into a SavedState.
[[nodiscard]] SavedState state_of_directory(const storage::DataDirectory& directory, storage::Recovery& recovery,
                                            tree::Tree tree);
[[nodiscard]] SavedState state_of_snapshot(formats::SnapshotHeader header, tree::Tree tree);

// Rolls the state forward or back with a journal. It returns the errors of move_to_point().
Result<void> apply_journal(const Environment& environment, SavedState& state, const PointInTime& point);

// If the journal beside the log reaches further than `end`, returns a line that names the command that keeps those
// writes.
[[nodiscard]] std::string describe_longer_journal(const storage::DataDirectory& directory, const formats::DataEnd& end);

// Returns lines that say what becomes of the locks and the members in the new cluster.
[[nodiscard]] std::string describe_kept_state(const replica::Survivor& survivor);

}  // namespace quorate::recovery
