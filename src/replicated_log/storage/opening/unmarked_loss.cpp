#include "replicated_log/storage/opening/unmarked_loss.hpp"

#include <algorithm>
#include <vector>

#include "replicated_log/formats/entry/batch.hpp"
#include "replicated_log/storage/disk_error.hpp"

namespace quorate::storage {

namespace {

struct SegmentStart {
  formats::SegmentHeader header;
  Index copied{};  // The last entry that was kept by the start that created this segment.
};

// Reads a segment's header and the records that a start has copied into it. Copied records are recognized by having no
// formats::record_link().
Result<SegmentStart> read_segment_start(const DataDirectory& directory, const OldSegment& segment) {
  auto reader = SegmentReader::open(directory.disk(), segment.folder + "/" + segment_name(segment.sequence),
                                    formats::log_block_bytes);
  const auto header = reader ? formats::decode_segment_header(reader->view(0, formats::log_block_bytes))
                             : std::unexpected(reader.error());
  if (!header) {
    return std::unexpected(reader && !reader->access() ? reader->access().error() : header.error());
  }
  SegmentStart start{.header = *header, .copied = previous(header->first_index)};
  std::uint64_t offset = formats::log_block_bytes;
  for (auto record = reader->record(offset, header->generation); record && !formats::record_link(*record);
       record = reader->record(offset, header->generation)) {
    const Blob payload = Blob::copy(record->payload);
    std::vector<raft::Entry> entries;
    for (std::size_t at = 0; at < payload.size();) {
      at += formats::decode_batch(payload.slice(at, payload.size() - at), entries).value_or(payload.size());
    }
    start.copied = entries.empty() ? start.copied : entries.back().index;
    offset += record->bytes;
  }
  return reader->access() ? Result<SegmentStart>(start) : std::unexpected(reader->access().error());
}

// Whether the log was cut while this segment's volume was not mounted. A cut creates the folder `salvage` in both
// dataDir and dataLogDir. If the one in dataLogDir is much newer, the first cut did not see this volume.
//
// The segment must be older than that cut. This also rules out a copied directory, whose creation times mean nothing.
bool was_cut_elsewhere(const DataDirectory& directory, const OldSegment& segment, const SegmentStart& start) {
  constexpr std::uint64_t ms_ns = 1'000'000;
  constexpr std::uint64_t restart_ns_min = 1000 * ms_ns;
  Disk& disk = directory.disk();
  const std::uint64_t file = disk.birth_of(segment.folder + "/" + segment_name(segment.sequence));
  const std::uint64_t first_cut = disk.birth_of(directory.salvaged_snapshot_directory());
  return file != 0 && file < first_cut && start.header.starts < first_cut / ms_ns &&
         first_cut + restart_ns_min < disk.birth_of(directory.salvage_directory());
}

// Whether the segments after this one are missing only because they were written while the volume was not mounted, and
// hold nothing from a later leader. Much unused space in this segment is a sign of that: a start that saw the file
// would have truncated it, and a running server would have filled it before it began the next one.
bool was_mounted_late(const DataDirectory& directory, const OldSegment& segment, const SegmentStart& start,
                      const Salvage& salvage, const Recovery& recovery) {
  constexpr std::uint64_t ample_bytes = 8U << 20;
  const std::uint64_t bytes = start.header.file_bytes;
  const bool was_left_in_place =
      segment.folder == directory.log_directory() && segment.sequence + 1 == directory.loss()->first_segment;
  const bool was_open = salvage.end().offset + std::min(bytes / 2, ample_bytes) <= bytes &&
                        recovery.log.recovered.snapshot <= salvage.end().last;
  const Term term = salvage.hard_state().term;
  // The term may be higher by one without an election, because a former leader moves on to the next term.
  const raft::HardState& now = recovery.log.recovered.hard_state;
  return directory.paths().log != directory.paths().data &&
         (was_left_in_place || was_open || was_cut_elsewhere(directory, segment, start)) &&
         recovery.log.mark->last.term <= term &&
         (now.term == term || now == raft::HardState{.term = next(term), .vote = NodeId{}});
}

// Does the work of review_unmarked_loss(), but returns an error for a missing or damaged file.
Result<std::optional<FoundEnd>> find_unmarked_end(const DataDirectory& directory, std::span<const OldSegment> segments,
                                                  const Recovery& recovery) {
  Salvage salvage(directory, std::nullopt, raft::unknown_index);
  FoundEnd found{.ceiling = recovery.log.mark->last, .may_lack_last = true};
  bool was_unseen = false;
  for (std::size_t at = 0; at < segments.size(); ++at) {
    const OldSegment& segment = segments[at];
    const Result<void> read = salvage.read(segment.folder, segment.sequence);
    const Result<SegmentStart> start = read ? read_segment_start(directory, segment) : std::unexpected(read.error());
    const Result<SegmentStart> following = read_segment_start(
        directory, {.sequence = segment.sequence + 1,
                    .folder = at + 1 < segments.size() ? segments[at + 1].folder : directory.log_directory()});
    if (!start || (!following && following.error().code != ErrorCode::not_found)) {
      return std::unexpected(start ? following.error() : start.error());
    }
    if (salvage.has_hole() || (at == 0 && start->header.first_index > next(recovery.log.recovered.snapshot.index))) {
      return std::nullopt;
    }
    if (following && following->header.chain != 0) {
      continue;
    }
    // This is the last segment of one log. There can be several logs, because each start that met the fault began a new
    // one.
    const Salvage::End& end = salvage.end();
    const bool is_empty = start->header.chain == 0 && end.offset == formats::log_block_bytes;
    const bool is_newest = segment.sequence == directory.newest_segment();
    if (!end.is_whole || end.remains == Remains::damage || (!end.last && !is_empty) ||
        (!following && !is_newest && !was_mounted_late(directory, segment, *start, salvage, recovery))) {
      return std::nullopt;
    }
    found.ceiling = std::max(found.ceiling, end.last.value_or(raft::LogId{}));
    was_unseen = was_unseen || (following ? end.last && following->copied < end.last->index : !is_newest);
    if (!was_unseen) {
      return std::nullopt;
    }
  }
  return was_unseen ? std::optional(found) : std::nullopt;
}

}  // namespace

Result<std::optional<FoundEnd>> review_unmarked_loss(const DataDirectory& directory,
                                                     std::span<const OldSegment> segments, const Recovery& recovery) {
  if (!recovery.log.mark) {
    return std::nullopt;
  }
  Result<std::optional<FoundEnd>> found = find_unmarked_end(directory, segments, recovery);
  if (!found && is_damage(found.error())) {
    return std::nullopt;
  }
  return found;
}

}  // namespace quorate::storage
