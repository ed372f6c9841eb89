#include "host/startup/log_opening.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "host/startup/divergence_mark.hpp"
#include "storage/directory/founding_file.hpp"
#include "storage/recovery/salvage.hpp"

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

// the cause of an earlier start's diagnosis may have passed.
Result<void> take_back_diagnosis(const Logger& logger, storage::DataDirectory& directory,
                                 std::optional<storage::LogCut>& cut, storage::Recovery& recovery) {
  if (recovery.is_snapshot_salvaged) {
    logger.warning(
        fmt::format("{}, which an earlier start could not load, is intact and is used again", recovery.snapshot->path));
    if (Result<void> returned = storage::return_snapshot(directory, recovery); !returned) {
      return returned;
    }
  }
  const Result<bool> is_revised = directory.loss() ? storage::revise_loss(directory, cut, recovery) : false;
  if (is_revised.value_or(false)) {
    logger.warning(fmt::format("the end of the log, which an earlier start could not read, is intact: it is entry {}",
                               raw((cut ? cut->loss : *directory.loss()).ceiling.index)));
  }
  return is_revised ? Result<void>{} : std::unexpected(is_revised.error());
}

// A new disk cannot be told from a mount point whose volume is late. That volume would hide the new log.
Result<void> prepare_for_late_mount(const Logger& logger, storage::DataDirectory& directory) {
  const auto old = storage::list_old_segments(directory, *directory.loss());
  if (old && old->empty() && directory.paths().log != directory.paths().data) {
    directory.expect_late_mount();
    logger.warning(
        fmt::format("{} held no log. If its volume is not mounted, mount it and restart this server. If the disk is "
                    "new, restart this server after the repair: until then each write takes two more flushes",
                    directory.paths().log));
  }
  return old ? Result<void>{} : std::unexpected(old.error());
}

}  // namespace

Result<std::optional<storage::LogCut>> plan_repair(const storage::DataDirectory& directory,
                                                   const storage::Recovery& recovery, bool has_others) {
  return recovery.may_start() || !has_others ? std::optional<storage::LogCut>()
                                             : storage::plan_cut(directory, recovery);
}

Result<std::unique_ptr<storage::Wal>> open_log(const StartOptions& options, storage::DataDirectory& directory,
                                               std::optional<storage::LogCut> cut, storage::Recovery& recovery) {
  raft::Recovered& log = recovery.log.recovered;
  if (directory.has_lost_slot() && directory.newest_segment() != 0) {
    options.logger.warning(fmt::format("one of the two copies in {} was damaged or half written, and is written again",
                                       directory.identity_path()));
  }
  if (const Result<void> taken = take_back_diagnosis(options.logger, directory, cut, recovery); !taken) {
    return std::unexpected(taken.error());
  }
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
    if (const Result<void> prepared = prepare_for_late_mount(options.logger, directory); !prepared) {
      return std::unexpected(prepared.error());
    }
    Result<raft::Loss> loss = storage::finish_cut(directory, recovery);
    if (!loss) {
      return std::unexpected(loss.error());
    }
    log.loss = std::move(*loss);
  }
  return wal;
}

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
