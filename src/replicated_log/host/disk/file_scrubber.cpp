#include "replicated_log/host/disk/file_scrubber.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <ranges>
#include <utility>

#include "replicated_log/storage/directory/founding_file.hpp"

namespace quorate::host {

namespace {

constexpr std::int64_t pause_a_pass = 4;

}  // namespace

FileScrubber::FileScrubber(const StorageOptions& options, StorageParts parts, DiskEnvironment& environment,
                           RepairStats& stats)
    : options_(options), parts_(parts), environment_(environment), stats_(stats) {
  // Discard earlier damage reports, which startup has already handled.
  (void)parts_.directory.attachments().take_damage();
}

void FileScrubber::tick(MonoTime now) {
  take_damaged_attachments();
  std::erase_if(bad_, [this](Repair& repair) { return finish_repair(repair); });
  if (is_reading_ || failed_ || now < next_slice_) {
    return;
  }
  const bool is_first = !scan_;
  if (is_first) {
    scan_.emplace(parts_.directory, parts_.wal.extent(), parts_.snapshotter.newest());
    pass_began_ = now;
  }
  is_reading_ = true;
  environment_.run_on(DiskThread::scrub, [this, is_first] {
    environment_.run_on_loop([this, slice = read_slice(is_first)] { take(slice); });
  });
}

FileScrubber::Slice FileScrubber::read_slice(bool is_first) {
  Slice slice;
  if (is_first) {
    scrub_small_files(slice);
  }
  slice.bytes = scan_->step(options_.scrub_bytes_a_second, slice.found);
  slice.is_last = scan_->is_done();
  slice.obstacle = slice.obstacle ? slice.obstacle : scan_->obstacle();
  return slice;
}

void FileScrubber::scrub_small_files(Slice& slice) {
  storage::DataDirectory& directory = parts_.directory;
  const auto note = [&slice](const Result<std::optional<std::string>>& fault) {
    if (fault && *fault) {
      slice.rewritten.push_back(**fault);
    } else if (!fault && fault.error().code == ErrorCode::io) {
      slice.failure = fault.error();
    } else if (!fault) {
      slice.obstacle = fault.error();
    }
  };
  note(directory.scrub_identity());
  if (slice.failure || slice.obstacle) {
    return;  // The identity file could not be verified, so write nothing: this may be another server's directory.
  }
  if (!founding_) {
    founding_ = storage::read_founding(directory).value_or(std::nullopt);
  }
  if (founding_ && founding_->cluster) {
    note(storage::scrub_founding(directory, *founding_, has_founding_copy_));
    has_founding_copy_ = has_founding_copy_ || !slice.obstacle;
  }
}

void FileScrubber::take(const Slice& slice) {
  is_reading_ = false;
  failed_ = slice.failure;
  if (failed_) {
    return;
  }
  if (slice.obstacle && !std::exchange(is_hindered_, true) && !was_hindered_) {
    options_.logger.warning("scrubbing cannot check a file now, and will try again: " + slice.obstacle->message);
  }
  stats_.file_bytes += slice.bytes;
  for (const std::string& fault : slice.rewritten) {
    options_.logger.error(
        fmt::format("scrubbing found a damaged file, and has written it again; check the disk. {}", fault));
    stats_.note_repaired(fault);
  }
  take_damaged_attachments();
  for (const storage::BadFile& file : slice.found) {
    begin_repair(file);
  }
  // Records and blocks are read whole, so this step may have read more than one second's budget of bytes. If so, delay
  // the next step to keep the average rate.
  const MonoTime now = environment_.now();
  const auto extra_seconds = static_cast<std::int64_t>(slice.bytes / options_.scrub_bytes_a_second) - 1;
  next_slice_ = after_ms(now, std::max<std::int64_t>(extra_seconds, 0) * 1000);
  if (slice.is_last) {
    scan_.reset();
    was_hindered_ = std::exchange(is_hindered_, false);
    stats_.file_passes += was_hindered_ ? 0U : 1U;
    next_slice_ = after_us(now, std::max(options_.scrub_pause_ms * 1000, pause_a_pass * elapsed_us(pass_began_, now)));
  }
}

void FileScrubber::take_damaged_attachments() {
  const std::map<Index, std::string> damage = parts_.directory.attachments().take_damage();
  for (const auto& [snapshot, fault] : std::views::reverse(damage)) {
    if (snapshot != parts_.snapshotter.newest()) {
      begin_repair({.snapshot = snapshot, .fault = fault});
    } else if (!std::exchange(must_reload_, true)) {
      options_.logger.error("restarting, because the state in use has a damaged file; check the disk. " + fault);
    }
  }
}

void FileScrubber::begin_repair(const storage::BadFile& file) {
  const auto is_same = [&file](const Repair& repair) {
    return repair.file.segment == file.segment && repair.file.snapshot == file.snapshot;
  };
  // Skip files that the server has stopped using since this pass began: released segments and purged snapshots.
  const bool is_snapshot = file.segment == 0;
  const bool is_purged = is_snapshot && file.is_gone && file.snapshot < parts_.snapshotter.newest();
  if (must_reload_ || is_purged || (!is_snapshot && file.segment < parts_.wal.extent().first) ||
      std::ranges::any_of(bad_, is_same)) {
    return;
  }
  options_.logger.error(
      fmt::format("scrubbing found a damaged file, which a new snapshot will replace; check the disk. {}", file.fault));
  stats_.note_found(file.fault);
  const Snapshotter& snapshotter = parts_.snapshotter;
  bad_.push_back({.file = file,
                  .snapshots_before = snapshotter.stats().taken + (snapshotter.is_running() ? 1 : 0),
                  .needed = is_snapshot ? std::optional(file.snapshot) : std::nullopt});
  if (is_snapshot) {
    parts_.snapshotter.distrust(file.snapshot);
  } else if (file.segment == parts_.wal.extent().last) {
    parts_.log.close_segment();
  }
}

// Whether a new snapshot has made the damaged file unnecessary. Only a snapshot begun after the damage was found
// counts, because an earlier one may be the damaged file itself, or may not have been scrubbed yet.
bool FileScrubber::is_covered(const Repair& repair) const {
  const Snapshotter& snapshotter = parts_.snapshotter;
  return repair.needed && snapshotter.stats().taken > repair.snapshots_before && snapshotter.newest() >= *repair.needed;
}

bool FileScrubber::is_snapshot_due() const {
  const Index applied = parts_.node.applied();
  return raw(applied) > 0 && std::ranges::any_of(bad_, [&](const Repair& repair) {
           return repair.needed && applied >= *repair.needed && !is_covered(repair);
         });
}

bool FileScrubber::finish_repair(Repair& repair) {
  const storage::BadFile& file = repair.file;
  if (!repair.needed && file.segment < parts_.wal.extent().last) {
    repair.needed = previous(std::max(parts_.wal.condemn(file.segment), Index{1}));
  }
  if (!is_covered(repair)) {
    return false;
  }
  if (file.segment != 0) {
    parts_.log.release(next(*repair.needed));
  } else if (file.snapshot < parts_.snapshotter.newest()) {
    parts_.snapshotter.discard(file.snapshot);
  }
  ++stats_.repaired;
  options_.logger.info(
      fmt::format("the snapshot at index {} has replaced the damaged file", raw(parts_.snapshotter.newest())));
  return true;
}

}  // namespace quorate::host
