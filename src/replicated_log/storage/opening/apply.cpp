#include "replicated_log/storage/opening/apply.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/formats/entry/batch.hpp"
#include "replicated_log/storage/directory/divergence_files.hpp"
#include "replicated_log/storage/snapshot/install.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/ensure.hpp"
#include "support/base/limits.hpp"

namespace quorate::storage {

namespace {

std::vector<std::string> encode_records(std::span<const raft::Entry> entries) {
  std::vector<std::string> payloads;
  while (!entries.empty()) {
    if (payloads.empty() || payloads.back().size() >= limits::batch_bytes_soft) {
      payloads.emplace_back();
    }
    const std::size_t length = formats::batch_length(entries);
    formats::encode_batch(payloads.back(), entries.first(length));
    entries = entries.subspan(length);
  }
  return payloads;
}

// Deletes the files of an earlier repair from `folder`, so that a failing disk does not fill up with copies.
Result<void> empty_folder(const DataDirectory& directory, const std::string& folder) {
  Disk& disk = directory.disk();
  if (auto made = disk.make_directory(folder); !made) {
    return made;
  }
  const Result<std::vector<std::string>> names = disk.list(folder);
  if (!names) {
    return std::unexpected(names.error());
  }
  for (const std::string& name : *names) {
    const bool is_own = name.ends_with(".log") || name.ends_with(".snapshot") || name.ends_with(".install") ||
                        name.starts_with("accept-loss-");
    if (auto removed = is_own ? disk.remove(fmt::format("{}/{}", folder, name)) : Result<void>(); !removed) {
      return removed;
    }
  }
  return disk.sync_directory(folder);
}

// Durably moves the files into `folder`. They must all be in the same directory.
Result<void> move_into(Disk& disk, const std::vector<std::string>& paths, const std::string& folder) {
  if (paths.empty()) {
    return {};
  }
  if (auto made = disk.make_directory(folder); !made) {
    return made;
  }
  for (const std::string& path : paths) {
    if (auto moved = move_file(disk, path, folder + path.substr(path.rfind('/'))); !moved) {
      return moved;
    }
  }
  if (auto synced = disk.sync_directory(folder); !synced) {
    return synced;
  }
  return disk.sync_directory(paths.front().substr(0, paths.front().rfind('/')));
}

// Moves the loaded snapshot back from the folder `salvage`. An earlier start had taken it for damaged.
Result<void> return_snapshot(DataDirectory& directory, Recovery& recovery) {
  Disk& disk = directory.disk();
  const std::string path = snapshot_path(directory, recovery.snapshot->index);
  std::erase_if(recovery.damage, [&path](const Damage& damage) { return damage.file == path; });
  if (auto moved = move_file(disk, std::exchange(recovery.snapshot->path, path), path); !moved) {
    return moved;
  }
  if (auto synced = disk.sync_directory(directory.snapshot_directory()); !synced) {
    return synced;
  }
  return disk.sync_directory(directory.salvaged_snapshot_directory());
}

// Sets the loss's ceiling to the old log's exact last entry, which an earlier start could not read.
void make_exact(LogCut& cut, raft::LogId ceiling) {
  cut.loss.ceiling = ceiling;
  cut.loss.configuration = std::min(cut.loss.configuration, ceiling);
  cut.loss.unread = UnreadEnd{};
  // The log may have a newer term than the identity file, if the server crashed between writing the two.
  cut.hard_state = later_of(cut.hard_state, {.term = ceiling.term, .vote = NodeId{}});
}

// Records a new loss, or updates an earlier one. A doubt about a torn write is recorded first, because after
// the cut no start sees that write again.
Result<void> record_loss(DataDirectory& directory, const Plan& plan, const LogCut& cut) {
  if (!directory.loss()) {
    for (const std::string& folder : {directory.salvaged_snapshot_directory(), directory.salvage_directory()}) {
      if (auto emptied = empty_folder(directory, folder); !emptied) {
        return emptied;
      }
    }
  }
  if (auto recorded = plan.is_in_doubt ? directory.record_doubt(true) : Result<void>(); !recorded) {
    return recorded;
  }
  return directory.record_loss(cut.loss, cut.hard_state);
}

// Makes Wal::open() write all intact entries to a new segment, which restarts the log.
void restart_log(const LogCut& cut, Recovery& recovery) {
  const raft::Recovered& recovered = recovery.log.recovered;
  const LogPosition& before = recovery.log.position;
  LogPosition position;
  position.sequence = cut.loss.first_segment - 1;
  position.first_index = next(recovered.snapshot.index);
  position.tail = encode_records(recovered.entries);
  position.tail_first = recovered.entries.empty() ? Index{} : position.first_index;
  position.last_index = Index{raw(recovered.snapshot.index) + recovered.entries.size()};
  position.last_term = before.last_term;
  position.hard_state = cut.hard_state;
  position.configuration = cut.loss.configuration;
  position.commit_hint = recovered.commit_hint;
  position.map.begin_anew(recovered.snapshot.index, recovered.snapshot.term);
  position.install = before.install;
  recovery.log.position = std::move(position);
  recovery.log.first_segment = cut.loss.first_segment;
}

// Keeps Wal::open() from discarding old segments that an interrupted start has not yet moved to the folder `salvage`.
void protect_old_segments(const DataDirectory& directory, Recovery& recovery) {
  const std::uint64_t first = directory.loss()->first_segment;
  if (recovery.log.first_segment >= first) {
    const auto is_old = [first](const Segment& segment) { return segment.sequence < first; };
    std::erase_if(recovery.log.position.segments, is_old);
    std::erase_if(recovery.log.position.voided, is_old);
  }
}

// Carries out the steps of a repair that come before Wal::open().
Result<void> begin_repair(DataDirectory& directory, const Plan& plan, Inspection& inspection) {
  Recovery& recovery = inspection.recovery;
  const bool cuts = plan.action == Action::cut_and_fetch;
  ensure(cuts ? inspection.cut.has_value() : directory.loss().has_value(), "a repair has a new or a recorded loss");
  LogCut cut =
      cuts ? *inspection.cut : LogCut{.loss = *directory.loss(), .hard_state = recovery.log.recovered.hard_state};
  if (inspection.found_end) {
    make_exact(cut, inspection.findings.ceiling);
  }
  recovery.log.recovered.hard_state = recovery.log.position.hard_state = cut.hard_state;
  if (cuts) {
    restart_log(cut, recovery);
  } else {
    protect_old_segments(directory, recovery);
  }
  const Result<void> recorded = cuts || inspection.found_end ? record_loss(directory, plan, cut) : Result<void>{};
  // The snapshot returns last, because only its place in `salvage` shows that it belongs to the old log.
  return recorded && recovery.is_snapshot_salvaged ? return_snapshot(directory, recovery) : recorded;
}

// An empty dataLogDir may be a new disk. But its volume may also just not be mounted yet, and mounting it later would
// hide the new log.
Result<void> prepare_for_late_mount(DataDirectory& directory) {
  const auto old = list_old_segments(directory, *directory.loss());
  if (old && old->empty() && directory.paths().log != directory.paths().data) {
    directory.expect_late_mount();
  }
  return old ? Result<void>{} : std::unexpected(old.error());
}

// Moves the old segments and the damaged snapshots to the folders `salvage`. The new segment is durable by now.
Result<void> move_to_salvage(DataDirectory& directory, const Recovery& recovery) {
  const StoredLoss loss = *directory.loss();
  Result<std::vector<std::uint64_t>> sequences = list_segments(directory, directory.log_directory());
  if (!sequences) {
    return std::unexpected(sequences.error());
  }
  std::vector<std::string> segments;
  for (const std::uint64_t sequence : *sequences) {
    // An earlier start may have recorded the loss and crashed before it began the new log. If the old segments are
    // readable again, they are still in use, and must stay.
    if (sequence < loss.first_segment && recovery.log.first_segment >= loss.first_segment) {
      segments.push_back(segment_path(directory, sequence));
    }
  }
  std::vector<std::string> snapshots;
  for (const Damage& damage : recovery.damage) {
    if (damage.kind == Damage::Kind::bad_snapshot) {
      snapshots.push_back(damage.file);
    }
  }
  const Result<void> moved = move_into(directory.disk(), segments, directory.salvage_directory());
  return moved ? move_into(directory.disk(), snapshots, directory.salvaged_snapshot_directory()) : moved;
}

// Carries out the steps of a repair that come after Wal::open(), and adds the loss to the state for the Raft core.
Result<void> hand_over_loss(DataDirectory& directory, Recovery& recovery) {
  const Result<void> prepared = prepare_for_late_mount(directory);
  const Result<void> moved = prepared ? move_to_salvage(directory, recovery) : prepared;
  Result<raft::Loss> loss = moved ? read_loss(directory, recovery) : std::unexpected(moved.error());
  if (!loss) {
    return std::unexpected(loss.error());
  }
  recovery.log.recovered.loss = std::move(*loss);
  return {};
}

}  // namespace

Result<void> give_new_identity(DataDirectory& directory, const Plan& plan, const Identity& fresh) {
  if (plan.action == Action::settle_copy) {
    return directory.begin_anew(fresh, /*drops_mark=*/!directory.loss(), Aside::everything);
  }
  return plan.action == Action::create ? directory.create(fresh)
                                       : directory.begin_anew(fresh, /*drops_mark=*/plan.reason == Reason::damaged_log);
}

Result<void> begin_writing(DataDirectory& directory, const Inspection& inspection, std::uint64_t clock) {
  if (directory.has_begun_start()) {
    return {};
  }
  if (inspection.findings.divergence == Divergence::healed) {
    if (auto removed = remove_note(directory, divergence_file); !removed) {
      return removed;
    }
  }
  return directory.begin_start(inspection.recovery.starts, clock);
}

Result<std::unique_ptr<Wal>> open_log(DataDirectory& directory, const Plan& plan, Inspection& inspection,
                                      const WalConfig& config) {
  const bool repairs = plan.action == Action::cut_and_fetch || plan.action == Action::resume_repair;
  if (repairs) {
    if (const Result<void> begun = begin_repair(directory, plan, inspection); !begun) {
      return std::unexpected(begun.error());
    }
  }
  Recovery& recovery = inspection.recovery;
  recovery.log.set_doubt(plan.is_in_doubt);
  Result<std::unique_ptr<Wal>> wal = Wal::open(directory, config, recovery.log.position);
  if (wal && repairs) {
    if (const Result<void> handed = hand_over_loss(directory, recovery); !handed) {
      return std::unexpected(handed.error());
    }
  }
  return wal;
}

}  // namespace quorate::storage
