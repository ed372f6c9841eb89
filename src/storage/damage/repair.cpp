#include "storage/damage/repair.hpp"

#include <fmt/format.h>

#include "storage/damage/verify.hpp"
#include "storage/log/wal.hpp"
#include "storage/recovery/explain.hpp"
#include "storage/segment/segment.hpp"
#include "storage/whole_file.hpp"

namespace quorate::storage {
namespace {

// A repair raises the term by this much, so that no new entry gets the term and index of a lost one. The lost entries
// may have unknown later terms, but 2^30 covers three years of ten elections a second. The jump has to stay below 2^32,
// which peers would reject.
constexpr std::uint64_t terms_skipped = std::uint64_t{1} << 30;

std::string name_of_path(const std::string& path) {
  return path.substr(path.find_last_of('/') + 1);
}

// The leading zeros hide this file from release 0.3.0, which would accept the loss without ending the sessions.
std::string acceptance_name(const StoredLoss& loss) {
  return fmt::format("accept-loss-{:020}", loss.first_segment);
}

// The repair command has no configuration file, so only the data can show whether the server has peers.
Role role_in_data(const Inspection& inspection) {
  // A bootstrap record that cannot be used may have named other voters.
  const bool has_peers = inspection.findings.directory == DirectoryState::bad_record ||
                         inspection.recovery.log.had_peers || !inspection.findings.members.other_voters.empty();
  return has_peers ? Role::member : Role::standalone;
}

// Repair moves bad snapshots to a quarantine folder, and truncates a log that a standalone server refuses.
class Repair {
 public:
  Repair(DataDirectory& directory, const Inspection& inspection)
      : directory_(directory), inspection_(inspection), recovery_(inspection.recovery) {}

  Result<void> plan();
  Result<void> act();
  [[nodiscard]] std::string describe() const;
  [[nodiscard]] const std::string& quarantine() const { return quarantine_; }

 private:
  Result<void> copy(const std::string& path);
  Result<void> move(const std::string& path);
  Result<void> move_all(const std::vector<std::string>& paths);

  DataDirectory& directory_;
  const Inspection& inspection_;
  const Recovery& recovery_;
  bool truncates_ = false;
  std::string quarantine_;
  std::vector<std::string> snapshots_;  // The damaged snapshots, which are moved to the quarantine.
  std::vector<std::string> segments_;   // The segments after the damage, newest first. They are moved too.
  std::string cut_;                     // The segment that is copied and then truncated, or empty if there is none.
  bool begins_anew_ = false;            // No segment is usable, so the log restarts after the snapshot.
};

Result<void> Repair::plan() {
  const LogContents& log = recovery_.log;
  for (const Damage& damage : recovery_.damage) {
    if (damage.kind == Damage::Kind::bad_snapshot) {
      snapshots_.push_back(damage.file);
    }
  }
  if (recovery_.is_incomplete) {
    return failure(ErrorCode::refused,
                   "this server's log is being repaired from the other servers: start them all. If the missing writes "
                   "are gone for good, run this command with --accept-loss");
  }
  const Action action = action_for_log(inspection_.findings, role_in_data(inspection_));
  truncates_ = action == Action::refuse;
  if (action == Action::start) {
    if (snapshots_.empty()) {
      const std::string obstacle =
          explain_reason(directory_, inspection_, plan_before_log(inspection_.findings), {}, /*is_dry_run=*/true);
      return failure(ErrorCode::refused,
                     "nothing to repair: " + (obstacle.empty() ? "a server can start from this directory" : obstacle));
    }
  } else {
    if (!truncates_) {
      return failure(
          ErrorCode::refused,
          "cannot repair a cluster member: it would vote without entries that it has acknowledged. Start "
          "it and the other servers, and it fetches what is missing from them. If they are permanently lost, "
          "create a new cluster from this data with quorate rescue");
    }
    if (!recovery_.snapshot && raw(log.position.last_index) == 0) {
      return failure(ErrorCode::refused,
                     "nothing usable is left: there is no valid snapshot and no valid log from the first entry; "
                     "restore a backup, or move the directory away and start empty");
    }
    for (const std::uint64_t sequence : log.cut_off) {
      segments_.insert(segments_.begin(), segment_path(directory_, sequence));
    }
    begins_anew_ = log.position.segments.empty() && !log.position.replace_newest;
    if (!begins_anew_) {
      cut_ = segment_path(directory_, log.position.sequence);
    }
  }
  for (int number = 1;; ++number) {
    quarantine_ = fmt::format("{}/quarantine-{}", directory_.paths().data, number);
    const auto taken = directory_.disk().exists(quarantine_);
    if (!taken) {
      return std::unexpected(taken.error());
    }
    if (!*taken) {
      return {};
    }
  }
}

std::string Repair::describe() const {
  std::string text;
  for (const std::string& path : snapshots_) {
    text += fmt::format("moved to {}: {}, which is corrupt\n", quarantine_, path);
  }
  for (const std::string& path : segments_) {
    text += fmt::format("moved to {}: {}, which follows the damage\n", quarantine_, path);
  }
  if (!cut_.empty()) {
    text += fmt::format("copied to {}: {}, then truncated after entry {}\n", quarantine_, cut_,
                        raw(recovery_.log.position.last_index));
  }
  if (!truncates_) {
    return text + "lost: nothing\n";
  }
  const Index good = recovery_.log.position.last_index;
  text += fmt::format("kept: everything up to entry {}\n", raw(good));
  if (recovery_.log.last_seen > good) {
    text += fmt::format("lost: at least entries {} to {}, including acknowledged writes\n", raw(good) + 1,
                        raw(recovery_.log.last_seen));
  } else {
    text += fmt::format("lost: an unknown number of entries after entry {}\n", raw(good));
  }
  return text +
         "do not repair a server whose configuration lists other servers: it fetches what is missing from them\n"
         "clients that have seen the lost writes must start new sessions; quarantined files are never read again\n";
}

Result<void> Repair::copy(const std::string& path) {
  Disk& disk = directory_.disk();
  if (auto copied = copy_file(disk, path, quarantine_ + "/" + name_of_path(path)); !copied) {
    return copied;
  }
  return disk.sync_directory(quarantine_);
}

Result<void> Repair::move(const std::string& path) {
  Disk& disk = directory_.disk();
  if (auto moved = move_file(disk, path, quarantine_ + "/" + name_of_path(path)); !moved) {
    return moved;
  }
  const auto synced = disk.sync_directory(quarantine_);
  return synced ? disk.sync_directory(path.substr(0, path.find_last_of('/'))) : synced;
}

Result<void> Repair::move_all(const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    if (auto moved = move(path); !moved) {
      return moved;
    }
  }
  return {};
}

Result<void> Repair::act() {
  if (auto made = directory_.disk().make_directory(quarantine_); !made) {
    return made;
  }
  if (auto begun = directory_.begin_start(recovery_.starts); !begun) {
    return begun;
  }
  // The bad snapshots are moved last. If a crash interrupts the repair, they still show that the data is damaged.
  if (truncates_) {
    // The segments after the damage are moved first, from newest to oldest, which frees the number for the new segment.
    // But if the log restarts after the snapshot, the new segment is written first, and makes the old ones obsolete.
    if (!begins_anew_) {
      if (auto copied = copy(cut_); !copied) {
        return copied;
      }
      if (auto moved = move_all(segments_); !moved) {
        return moved;
      }
    }
    // Wal::open() begins a new segment after the last good entry, as it does at every start.
    Wal::Position position = recovery_.log.position;
    position.hard_state =
        raft::HardState{.term = Term{raw(position.hard_state.term) + terms_skipped}, .vote = NodeId{}};
    auto wal = Wal::open(directory_, WalConfig{}, position);
    if (!wal) {
      return std::unexpected(wal.error());
    }
    if (begins_anew_) {
      if (auto moved = move_all(segments_); !moved) {
        return moved;
      }
    }
  }
  return move_all(snapshots_);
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
  Repair repair{*directory, *before};
  if (auto planned = repair.plan(); !planned) {
    return std::unexpected(planned.error());
  }
  RepairReport report{
      .done = act, .quarantine = repair.quarantine(), .text = describe(*directory, *before) + repair.describe()};
  if (!act) {
    return report;
  }
  if (auto done = repair.act(); !done) {
    return std::unexpected(done.error());
  }
  const Result<Inspection> after = inspect_everything(*directory, executor, sink, needs_snapshot);
  if (!after) {
    return std::unexpected(after.error());
  }
  if (verdict_on(after->findings) == Verdict::stops_start) {
    return failure(ErrorCode::corrupt, fmt::format("the repair failed; the removed data is in {}:\n{}",
                                                   repair.quarantine(), describe(*directory, *after)));
  }
  return report;
}

Result<void> write_acceptance(const DataDirectory& directory, const StoredLoss& loss) {
  Disk& disk = directory.disk();
  if (auto made = disk.make_directory(directory.salvage_directory()); !made) {
    return made;
  }
  const auto written = write_whole_file(disk, directory.salvage_directory(), acceptance_name(loss), "accepted\n");
  return written ? Result<void>{} : std::unexpected(written.error());
}

}  // namespace quorate::storage
