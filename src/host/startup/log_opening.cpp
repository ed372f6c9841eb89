#include "host/startup/log_opening.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "host/startup/divergence_mark.hpp"
#include "storage/founding_file.hpp"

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

std::optional<storage::LogCut> plan_repair(const storage::DataDirectory& directory, const storage::Recovery& recovery,
                                           bool has_others) {
  return recovery.may_start() || !has_others ? std::nullopt
                                             : storage::plan_cut(directory, recovery).value_or(std::nullopt);
}

Result<std::unique_ptr<storage::Wal>> open_log(const StartOptions& options, storage::DataDirectory& directory,
                                               const std::optional<storage::LogCut>& cut, storage::Recovery& recovery) {
  raft::Recovered& log = recovery.log.recovered;
  if (cut) {
    if (const Result<void> begun = storage::begin_cut(directory, *cut, recovery); !begun) {
      return std::unexpected(begun.error());
    }
    options.logger.warning(fmt::format(
        "the log is intact up to entry {}. This server fetches the rest from the other servers, and helps elect no "
        "leader that may lack it",
        raw(recovery.log.position.last_index)));
  } else if (directory.loss()) {
    storage::resume_cut(directory, recovery);
  }
  if (log.may_lack_last) {
    options.logger.info(
        "this server will not vote until a leader confirms that its log is complete, or three election timeouts pass");
  }
  Result<std::unique_ptr<storage::Wal>> wal = storage::Wal::open(directory, options.wal, recovery.log.position);
  if (wal && directory.loss()) {
    Result<raft::Loss> loss = storage::finish_cut(directory, recovery);
    if (!loss) {
      return std::unexpected(loss.error());
    }
    log.loss = std::move(*loss);
  }
  return wal;
}

void mend_founding(const Logger& logger, const storage::DataDirectory& directory, RepairStats& stats) {
  const std::optional<paxos::FoundingState> state = storage::read_founding(directory).value_or(std::nullopt);
  if (!state || !state->cluster) {
    return;
  }
  if (const std::optional<std::string> fault = storage::scrub_founding(directory, *state).value_or(std::nullopt)) {
    logger.error("the start found a damaged file, and has written it again; check the disk. " + *fault);
    stats.note_repaired(*fault);
  }
}

// A damaged file that the start did not need is left to the scrubber, which counts it when it replaces it.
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
