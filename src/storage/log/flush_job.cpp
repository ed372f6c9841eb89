#include "storage/log/flush_job.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/ensure.hpp"
#include "storage/disk_error.hpp"
#include "storage/snapshot/install.hpp"
#include "storage/snapshot/snapshots.hpp"

namespace quorate::storage {
namespace {

// A segment that must be made while somebody waits is small; the spare job makes full ones.
constexpr std::uint64_t hasty_segment_bytes = 4U << 20;

// Of the own snapshot that is being written.
std::uint64_t unfinished_bytes(DataDirectory& directory) {
  const std::string snapshots = directory.snapshot_directory();
  std::uint64_t sum = 0;
  for (const std::string& name : directory.names_in(snapshots).value_or(std::vector<std::string>{})) {
    if (name.ends_with(".snapshot.tmp")) {
      const auto file = directory.disk().open(fmt::format("{}/{}", snapshots, name), Disk::Open::existing);
      sum += file ? (*file)->size().value_or(0) : 0;
    }
  }
  return sum;
}

// What the log leaves free, where snapshots lie on its disk: the next one has to fit, for it alone lets old segments
// go. nullopt: they lie elsewhere.
std::optional<std::uint64_t> room_for_snapshot(DataDirectory& directory) {
  const auto snapshots = list_snapshots(directory);
  if (!directory.disk().share_space(directory.log_directory(), directory.snapshot_directory()) || !snapshots) {
    return std::nullopt;
  }
  const std::uint64_t newest = snapshots->empty() ? 0 : snapshots->front().bytes;
  const std::uint64_t expected = newest + newest / 4 + (64U << 10);
  return expected - std::min(expected, unfinished_bytes(directory));
}

// Asks first, so that an attempt on a full disk does not fill it for everybody else's sake each time.
Result<void> prewrite_if_free(DataDirectory& directory, const Spare& spare, std::uint64_t left_free) {
  const auto free = directory.disk().free_bytes(directory.log_directory());
  if (free && *free < spare.bytes + left_free) {
    return failure(ErrorCode::no_space, fmt::format("{} has {} bytes free, {} are needed for the next log segment{}",
                                                    directory.log_directory(), *free, spare.bytes + left_free,
                                                    left_free == 0 ? "" : " and the next snapshot"));
  }
  return prewrite(directory, spare.path, spare.bytes);
}

// Lack of space can be waited out; every other error is final.
std::unexpected<Error> final_unless_full(const Error& error) {
  return failure(error.code == ErrorCode::no_space ? ErrorCode::no_space : ErrorCode::io, error.message);
}

}  // namespace

Result<void> Wal::Flush::Job::lay_records() {
  const std::uint64_t bytes = staged.bytes_on_disk();
  if (writer.room() < bytes || std::exchange(staged.closes_segment, false)) {
    if (auto rolled = roll(bytes); !rolled) {
      return rolled;
    }
  }
  if (staged.hard_state) {
    ensure(staged.hard_state->term >= writer.hard_state.term, "terms never go back");
    writer.hard_state = *staged.hard_state;
  }
  writer.commit_hint = std::max(writer.commit_hint, staged.commit_hint);
  if (raw(staged.first_index) != 0) {
    // What this flush replaces may be in a record that survives when a later one of it is torn: no hint of it may call
    // that committed.
    writer.synced_index = std::min(writer.synced_index, previous(staged.first_index));
  }
  start = writer.offset;
  buffer.clear();
  staged.each_record(
      [this](ByteView payload) { writer.lay(buffer, payload, buffer.empty() ? staged.follows : std::nullopt); });
  if (raw(staged.last_index) != 0) {
    writer.last_index = staged.last_index;
  }
  is_laid = true;
  return {};
}

// The segment was prewritten, but a copy-on-write file system (ZFS) needs space even to overwrite it. Part of the
// records may be in the file by then. So the very same bytes are written again later, before anything else: whenever
// the process dies, recovery finds an ordinary torn write.
Result<void> Wal::Flush::Job::append() {
  if (!is_laid) {
    if (auto laid = lay_records(); !laid) {
      return laid;
    }
  }
  if (auto recorded = directory->record_newest_segment(writer.sequence); !recorded) {
    return final_unless_full(recorded.error());
  }
  if (auto written = writer.file->write(start, buffer); !written) {
    return final_unless_full(written.error());
  }
  if (syncs) {
    if (auto synced = writer.file->sync_data(); !synced) {
      return failure(ErrorCode::io, synced.error().message);
    }
    writer.mark_synced();
  }
  if (auto recorded = record_mark(); !recorded) {
    return final_unless_full(recorded.error());
  }
  if (staged.ends_doubt) {
    const auto noted = directory->record_complete();
    if (!noted && noted.error().code != ErrorCode::no_space) {
      return failure(ErrorCode::io, noted.error().message);
    }
    staged.ends_doubt = noted.has_value();  // Otherwise a later flush records it.
  }
  // What was written to a file without a name is written, and no start finds it.
  return directory->still_holds(writer.path, writer.file.get());
}

// a term, a vote or a configuration counts only once it is also durable apart from the log. Other writes cost
// no second flush, except during a repair.
Result<void> Wal::Flush::Job::record_mark() {
  LogMark mark = staged.mark;
  mark.hard_state = writer.hard_state;
  mark.configuration = staged.configuration.value_or(mark.configuration);
  mark.is_current = mark.is_current && directory->needs_current_mark();
  const bool is_urgent = mark != staged.mark || kind == Kind::install || (mark.is_current && !staged.payload.empty());
  if (is_urgent || !staged.payload.empty()) {
    mark.end = log_position(writer.sequence, writer.offset);
    mark.generation = writer.generation;
  }
  if (is_urgent && force_sync) {
    if (auto recorded = directory->record_mark(mark, staged.mark.is_current); !recorded) {
      return recorded;
    }
  }
  staged.mark = mark;
  return {};
}

// A file for a segment that holds this much.
Result<void> Wal::Flush::Job::take_spare(std::uint64_t bytes) {
  if (auto placed = directory->check_in_place(); !placed) {
    return placed;
  }
  if (spare) {
    const auto is_there = directory->disk().exists(spare->path);
    if (!is_there) {
      return std::unexpected(is_there.error());
    }
    if (*is_there) {
      return {};
    }
    spare.reset();  // Somebody tidied up: it held nothing, so nothing is lost.
  }
  const std::uint64_t needed = formats::log_block_bytes + bytes;
  Spare hasty{hasty_path, std::max(needed, std::min(segment_bytes, hasty_segment_bytes))};
  if (auto done = prewrite_if_free(*directory, hasty, 0); !done) {
    return done;
  }
  spare = std::move(hasty);
  return {};
}

Result<void> Wal::Flush::Job::roll(std::uint64_t bytes) {
  ensure(generation != 0, "whoever takes a flush that does not fit names the next segment's generation");
  if (auto taken = take_spare(bytes); !taken) {
    return taken;
  }
  if (!force_sync) {
    // Only the newest segment may hold records that are not durable.
    if (auto synced = writer.file->sync_data(); !synced) {
      return failure(ErrorCode::io, synced.error().message);
    }
    writer.mark_synced();
  }
  auto begun = begin_segment(*directory, *spare,
                             NewSegment{.sequence = writer.sequence + 1,
                                        .generation = generation,
                                        .first_index = next(writer.last_index),
                                        .payloads = {},
                                        .is_in_service = true,
                                        .on_sync = on_sync},
                             writer);
  if (!begun) {
    return std::unexpected(begun.error());
  }
  closed = Segment{.sequence = writer.sequence, .first_index = writer.first_index, .file_bytes = writer.bytes};
  writer = std::move(*begun);
  spare_used = true;
  return {};
}

// the snapshot is durable under a name that says that its log is still to begin; then the log begins; then the
// snapshot gets the name of every other one. A start finishes what a crash cut short.
Result<void> Wal::Flush::Job::install() {
  if (follows_unwritten) {
    return failure(ErrorCode::no_space, fmt::format("an earlier write to {} is still waiting for space", writer.path));
  }
  if (auto taken = take_spare(formats::log_block_bytes); !taken) {
    return taken;
  }
  Disk& disk = directory->disk();
  const std::string name = install_path(*directory, point.index);
  auto placed = disk.rename(staged_snapshot, name);
  if (placed) {
    placed = disk.sync_directory(directory->snapshot_directory());
  }
  if (!placed) {
    return failure(ErrorCode::io, placed.error().message);
  }
  SegmentWriter previous;
  previous.last_record = writer.last_record;
  previous.synced_through = writer.synced_through;
  previous.hard_state = staged.hard_state.value_or(writer.hard_state);
  previous.last_index = point.index;
  previous.synced_index = point.index;
  previous.commit_hint = std::max({point.index, writer.commit_hint, staged.commit_hint});
  ensure(previous.hard_state.term >= writer.hard_state.term, "terms never go back");
  auto begun = begin_segment(*directory, *spare,
                             NewSegment{.sequence = writer.sequence + 1,
                                        .generation = generation,
                                        .first_index = next(point.index),
                                        .payloads = {},
                                        .is_in_service = true},
                             previous);
  if (!begun) {
    // Without space the old log stays, so the snapshot must not keep the name that tells a start to replace it.
    const bool is_undone = begun.error().code == ErrorCode::no_space && disk.rename(name, staged_snapshot) &&
                           disk.sync_directory(directory->snapshot_directory());
    return failure(is_undone ? ErrorCode::no_space : ErrorCode::io, begun.error().message);
  }
  closed = Segment{.sequence = writer.sequence, .first_index = writer.first_index, .file_bytes = writer.bytes};
  writer = std::move(*begun);
  spare_used = true;
  staged.mark.last = point;
  if (auto recorded = record_mark();
      !recorded && (recorded.error().code != ErrorCode::no_space || staged.hard_state || staged.mark.is_current)) {
    return failure(ErrorCode::io, recorded.error().message);
  }
  return finish_install(*directory, point.index);
}

std::uint64_t Wal::Flush::Job::free_beside_snapshot() const {
  const auto free = directory->disk().free_bytes(directory->log_directory());
  return free && snapshot_room ? *free - std::min(*free, *snapshot_room) : UINT64_MAX;
}

Result<void> Wal::Flush::Job::housekeep() {
  if (auto placed = directory->check_in_place(); !placed) {
    return placed;
  }
  snapshot_room = room_for_snapshot(*directory);
  auto done = recycle();
  if (done && promoted) {
    done = promote();
  }
  if (done) {
    done = make_wanted();
  }
  growth_max = free_beside_snapshot() / 2 + snapshot_room.value_or(0) / 5;  // A fifth of that is for growth, too.
  return done;
}

Result<void> Wal::Flush::Job::recycle() {
  std::vector<Spare> emptied;
  Result<void> done = let_go(emptied);
  for (Spare& each : emptied) {
    done = done ? recycle_spare(*directory, each) : done;
    if (done) {
      made.push_back(std::move(each));
    } else {
      (void)directory->disk().remove(each.path);  // If it stays, the next start clears it.
    }
  }
  return done;
}

Result<void> Wal::Flush::Job::let_go(std::vector<Spare>& emptied) {
  Disk& disk = directory->disk();
  // Oldest first, each durable before the next: whatever a crash leaves has no gap.
  while (!released.empty()) {
    const Segment& oldest = released.front();
    const std::string path = segment_path(*directory, oldest.sequence);
    Result<void> gone;
    if (oldest.file_bytes == segment_bytes && !oldest.is_damaged && emptied.size() < recycle_max &&
        !disk.is_shared(path) && free_beside_snapshot() > 0) {
      Spare recycled{directory->log_directory() + "/" + std::string{spare_prefix} +
                         fmt::format("{}-{}", directory->identity().starts, name_counter++),
                     oldest.file_bytes};
      gone = disk.rename(path, recycled.path);
      if (gone) {
        emptied.push_back(std::move(recycled));
      }
    } else {
      gone = disk.remove(path);
    }
    if (gone || gone.error().code == ErrorCode::not_found) {  // Somebody tidied up: it was not needed.
      gone = disk.sync_directory(directory->log_directory());
    }
    if (!gone) {
      // On a copy-on-write file system even a removal takes space.
      return is_environmental(gone.error()) ? gone : failure(ErrorCode::io, gone.error().message);
    }
    released.erase(released.begin());
  }
  return {};
}

Result<void> Wal::Flush::Job::promote() {
  Disk& disk = directory->disk();
  const Spare ready = *std::exchange(promoted, std::nullopt);
  auto renamed = disk.rename(ready.path, reserve_path);
  if (!renamed && renamed.error().code == ErrorCode::not_found) {
    return failure(ErrorCode::no_space, fmt::format("{} is gone: a new log segment must be created", ready.path));
  }
  if (!renamed && is_environmental(renamed.error())) {
    promoted = ready;
    return renamed;
  }
  if (renamed) {
    renamed = disk.sync_directory(directory->log_directory());
  }
  if (!renamed) {
    return failure(ErrorCode::io, renamed.error().message);
  }
  made.push_back(Spare{reserve_path, ready.bytes});
  return {};
}

// Where there is no room for a whole spare a smaller one serves. It leaves as much again free as it takes: by
// so much the next snapshot may be larger than the newest (growth_max).
Result<void> Wal::Flush::Job::make_wanted() {
  while (!wanted.empty()) {
    Spare& next = wanted.front();
    const std::uint64_t growth = next.path == reserve_path ? 0 : next.bytes;
    const auto done = prewrite_if_free(*directory, next, snapshot_room ? *snapshot_room + growth : 0);
    if (done) {
      made.push_back(std::move(next));
      wanted.erase(wanted.begin());
    } else if (done.error().code == ErrorCode::no_space && next.bytes > hasty_segment_bytes) {
      next.bytes = std::max(hasty_segment_bytes, next.bytes / 2 / formats::log_block_bytes * formats::log_block_bytes);
    } else {
      return done;
    }
  }
  return {};
}

}  // namespace quorate::storage
