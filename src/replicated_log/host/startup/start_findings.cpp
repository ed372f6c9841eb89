#include "replicated_log/host/startup/start_findings.hpp"

#include <algorithm>
#include <vector>

#include "replicated_log/host/startup/divergence_mark.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"

namespace quorate::host {

namespace {

KnownSnapshots known_snapshots(storage::DataDirectory& directory, const storage::Recovery& recovery) {
  KnownSnapshots snapshots;
  snapshots.bytes =
      storage::bytes_of(storage::list_snapshots(directory).value_or(std::vector<storage::SnapshotFile>{}));
  if (recovery.snapshot) {
    snapshots.loaded = recovery.snapshot->index;
  }
  for (const storage::Damage& damage : recovery.damage) {
    if (damage.kind == storage::Damage::Kind::bad_snapshot) {
      snapshots.damaged.push_back(damage.index);
    }
  }
  return snapshots;
}

}  // namespace

void mend_founding(const Logger& logger, const storage::DataDirectory& directory, bool has_run, RepairStats& stats) {
  const std::optional<paxos::FoundingState> state = storage::read_founding(directory).value_or(std::nullopt);
  if (!state || !state->cluster) {
    return;
  }
  const Result<std::optional<std::string>> fault = storage::scrub_founding(directory, *state, has_run);
  if (!fault) {
    logger.warning("cannot check the bootstrap record, and will try again: " + fault.error().message);
  } else if (*fault) {
    logger.error("the start found a damaged file, and has written it again; check the disk. " + **fault);
    stats.note_repaired(**fault);
  }
}

void warn_of_missing_birth(const Logger& logger, const storage::DataDirectory& directory, bool has_peers) {
  if (directory.disk().birth_of(directory.identity_path()) != 0) {
    return;
  }
  const std::string fact = "the file system of " + directory.paths().data +
                           " reports no creation times, so a copy of this directory is not recognized as a copy";
  if (has_peers) {
    logger.warning(fact +
                   ". A member that is put back from a file copy can lose acknowledged writes: start it with an "
                   "empty directory instead");
  } else {
    logger.info(fact);
  }
}

// Damage in files that the start did not need is not counted here. The scrubber counts it when it replaces them.
StartFindings find_at_start(storage::DataDirectory& directory, const storage::Recovery& recovery, WallTime now) {
  StartFindings findings{.snapshots = known_snapshots(directory, recovery), .repairs = {}};
  if (const std::optional<std::string> reason = find_recent_healing(directory, now)) {
    findings.repairs.note_repaired("this server had diverged: " + *reason);
  }
  if (directory.loss()) {
    const auto cause = std::ranges::find_if(recovery.damage, &storage::Damage::stops_start);
    findings.repairs.note_found(cause != recovery.damage.end() ? storage::describe(*cause)
                                                               : "an earlier start found the log damaged");
  } else if (const auto skipped =
                 std::ranges::find(recovery.damage, storage::Damage::Kind::bad_snapshot, &storage::Damage::kind);
             skipped != recovery.damage.end()) {
    findings.repairs.note_repaired(storage::describe(*skipped));
  }
  return findings;
}

}  // namespace quorate::host
