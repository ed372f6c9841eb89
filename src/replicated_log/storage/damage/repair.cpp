#include "replicated_log/storage/damage/repair.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "replicated_log/storage/damage/verify.hpp"
#include "replicated_log/storage/directory/set_aside.hpp"
#include "replicated_log/storage/opening/explain.hpp"
#include "replicated_log/storage/whole_file.hpp"

namespace quorate::storage {
namespace {

std::string name_of_path(const std::string& path) {
  return path.substr(path.find_last_of('/') + 1);
}

// The repair command has no configuration file, so only the data can show whether the server has peers.
Role role_in_data(const Inspection& inspection) {
  // A bootstrap record that cannot be used may have named other voters.
  const bool has_peers = inspection.findings.directory == DirectoryState::bad_record ||
                         inspection.recovery.log.had_peers || !inspection.findings.members.other_voters.empty();
  return has_peers ? Role::member : Role::standalone;
}

// Returns whether the repair has to give up entries. It fails if there is nothing that a repair may do.
Result<bool> must_give_up_entries(const DataDirectory& directory, const Inspection& inspection) {
  const Recovery& recovery = inspection.recovery;
  if (recovery.is_incomplete) {
    return failure(
        ErrorCode::refused,
        "this server's log is being repaired from the other servers: start them all, and run quorate doctor. If the "
        "missing writes are gone for good, it may advise this command with --accept-loss" +
            (inspection.findings.log == LogState::accepted ? ". At present, " + explain_acceptance(directory) : ""));
  }
  const Action action = action_for_log(inspection.findings, role_in_data(inspection));
  if (action == Action::start) {
    if (std::ranges::count(recovery.damage, Damage::Kind::bad_snapshot, &Damage::kind) > 0) {
      return false;
    }
    const std::string obstacle =
        explain_reason(directory, inspection, plan_before_log(inspection.findings), {}, /*is_dry_run=*/true);
    return failure(ErrorCode::refused,
                   "nothing to repair: " + (obstacle.empty() ? "a server can start from this directory" : obstacle));
  }
  if (action != Action::refuse) {
    return failure(ErrorCode::refused,
                   "cannot repair a cluster member: it would vote without entries that it has acknowledged. Start it "
                   "and the other servers, and it fetches what is missing from them. If they are permanently lost, run "
                   "quorate doctor, which may advise quorate rescue");
  }
  if (!recovery.snapshot && raw(recovery.log.position.last_index) == 0) {
    return failure(ErrorCode::refused,
                   "nothing usable is left: there is no valid snapshot and no valid log from the first entry. Run "
                   "quorate doctor, which also looks at the journal, and may advise to restore a backup");
  }
  return true;
}

std::string describe_truncation(const LogContents& log) {
  const Index good = log.position.last_index;
  const std::string lost =
      log.last_seen > good
          ? fmt::format("at least entries {} to {}, including acknowledged writes", raw(good) + 1, raw(log.last_seen))
          : fmt::format("an unknown number of entries after entry {}", raw(good));
  return fmt::format(
      "kept: everything up to entry {}\nlost: {}\n"
      "do not repair a server whose configuration lists other servers: it fetches what is missing from them\n",
      raw(good), lost);
}

Result<void> quarantine_snapshot(const DataDirectory& directory, const std::string& path, const std::string& folder) {
  Disk& disk = directory.disk();
  if (auto made = disk.make_directory(folder); !made) {
    return made;
  }
  if (auto moved = move_file(disk, path, folder + "/" + name_of_path(path)); !moved) {
    return moved;
  }
  if (auto synced = disk.sync_directory(folder); !synced) {
    return synced;
  }
  return disk.sync_directory(directory.snapshot_directory());
}

}  // namespace

Result<RepairReport> repair(const formats::ContentFormat& format, Disk& disk, const Paths& paths,
                            const Executor& executor, bool act, bool is_log_named, const formats::SnapshotSink& sink,
                            NeedsSnapshot needs_snapshot) {
  auto directory = DataDirectory::inspect(format, disk, paths);
  if (!directory) {
    return std::unexpected(directory.error());
  }
  const Result<Inspection> before = inspect_everything(*directory, executor, sink, needs_snapshot);
  if (!before) {
    return std::unexpected(before.error());
  }
  if (!is_log_named && lacks_whole_log(*directory, before->recovery)) {
    return failure(ErrorCode::refused, fmt::format("{} holds no log, but this server had one: pass its directory "
                                                   "(dataLogDir) with --log-dir, or {} itself if the log is lost",
                                                   paths.data, paths.data));
  }
  const Result<bool> loses_entries = must_give_up_entries(*directory, *before);
  const Result<Paths> quarantine = loses_entries ? next_quarantine(*directory) : std::unexpected(loses_entries.error());
  if (!quarantine) {
    return std::unexpected(quarantine.error());
  }
  RepairReport report{
      .quarantine = quarantine->data, .text = describe(*directory, *before), .loses_entries = *loses_entries};
  if (report.loses_entries) {
    report.text += describe_truncation(before->recovery.log);
    return report;
  }
  if (const auto begun = act ? directory->begin_start(before->recovery.starts) : Result<void>(); !begun) {
    return std::unexpected(begun.error());
  }
  for (const Damage& damage : before->recovery.damage) {
    if (damage.kind == Damage::Kind::bad_snapshot) {
      report.text += fmt::format("moved to {}: {}, which is corrupt\n", report.quarantine, damage.file);
      if (const auto moved = act ? quarantine_snapshot(*directory, damage.file, report.quarantine) : Result<void>();
          !moved) {
        return std::unexpected(moved.error());
      }
    }
  }
  report.done = act;
  report.text += "lost: nothing\n";
  return report;
}

}  // namespace quorate::storage
