#include "storage/log/append_job.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/ensure.hpp"
#include "storage/snapshot/install.hpp"

namespace quorate::storage {

namespace {

// Lack of space can be waited out; every other error is final.
std::unexpected<Error> final_unless_full(const Error& error) {
  return failure(error.code == ErrorCode::no_space ? ErrorCode::no_space : ErrorCode::io, error.message);
}

}  // namespace

Result<void> AppendJob::lay_records() {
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
Result<void> AppendJob::append() {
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
Result<void> AppendJob::record_mark() {
  LogMark mark = staged.mark;
  mark.hard_state = writer.hard_state;
  mark.configuration = staged.configuration.value_or(mark.configuration);
  mark.is_current = mark.is_current && directory->needs_current_mark();
  const bool is_urgent = mark != staged.mark || snapshot || (mark.is_current && !staged.payload.empty());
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
Result<void> AppendJob::take_spare(std::uint64_t bytes) {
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
  Spare hasty{hasty_path, std::max(needed, std::min(segment_bytes, small_segment_bytes))};
  if (auto done = prewrite_if_free(*directory, hasty, 0); !done) {
    return done;
  }
  spare = std::move(hasty);
  return {};
}

Result<void> AppendJob::roll(std::uint64_t bytes) {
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
  spare.reset();
  return {};
}

// the snapshot is durable under a name that says that its log is still to begin; then the log begins; then the
// snapshot gets the name of every other one. A start finishes what a crash cut short.
Result<void> AppendJob::install() {
  const raft::LogId point = snapshot->point;
  if (snapshot->follows_unwritten) {
    return failure(ErrorCode::no_space, fmt::format("an earlier write to {} is still waiting for space", writer.path));
  }
  if (auto taken = take_spare(formats::log_block_bytes); !taken) {
    return taken;
  }
  Disk& disk = directory->disk();
  const std::string name = install_path(*directory, point.index);
  auto placed = disk.rename(snapshot->path, name);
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
    const bool is_undone = begun.error().code == ErrorCode::no_space && disk.rename(name, snapshot->path) &&
                           disk.sync_directory(directory->snapshot_directory());
    return failure(is_undone ? ErrorCode::no_space : ErrorCode::io, begun.error().message);
  }
  closed = Segment{.sequence = writer.sequence, .first_index = writer.first_index, .file_bytes = writer.bytes};
  writer = std::move(*begun);
  spare.reset();
  staged.mark.last = point;
  if (auto recorded = record_mark();
      !recorded && (recorded.error().code != ErrorCode::no_space || staged.hard_state || staged.mark.is_current)) {
    return failure(ErrorCode::io, recorded.error().message);
  }
  return finish_install(*directory, point.index);
}

}  // namespace quorate::storage
