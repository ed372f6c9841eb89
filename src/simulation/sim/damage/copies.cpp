#include "simulation/sim/damage/copies.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <span>
#include <string>
#include <vector>

#include "replicated_log/formats/disk/log_format.hpp"
#include "replicated_log/formats/entry/batch.hpp"
#include "replicated_log/storage/segment/segment.hpp"
#include "replicated_log/storage/snapshot/snapshots.hpp"
#include "simulation/sim/damage/file_damage.hpp"

namespace quorate::sim {

namespace {

// Reads a whole file. Unreadable blocks are returned as bytes of 0xFF.
std::string read_around_bad_sectors(Disk& disk, const std::string& path) {
  const auto file = disk.open(path, storage::Disk::Open::existing);
  std::string bytes(file ? (*file)->size().value_or(0) : 0, '\xFF');
  for (std::size_t at = 0; at < bytes.size(); at += formats::log_block_bytes) {
    (void)(*file)->read(at, std::span(bytes).subspan(at, std::min(formats::log_block_bytes, bytes.size() - at)));
  }
  return bytes;
}

// Adds the entries of a segment's intact records. A segment with a bad header is skipped, because without the header a
// real record cannot be told from client data that looks like one.
void add_records(ByteView segment, std::uint64_t sequence, Copies& copies) {
  const Result<formats::SegmentHeader> header =
      formats::decode_segment_header(segment.substr(0, formats::log_block_bytes));
  if (!header || header->sequence != sequence) {
    return;
  }
  std::vector<raft::Entry> entries;
  for (std::size_t at = formats::log_block_bytes; at + formats::log_block_bytes <= segment.size();
       at += formats::log_block_bytes) {
    const auto record = formats::decode_record(segment.substr(at), header->generation);
    const Blob payload = record && record->header.position == at ? Blob::copy(record->payload) : Blob();
    for (std::size_t done = 0; done < payload.size();) {
      done += formats::decode_batch(payload.slice(done, payload.size() - done), entries).value_or(payload.size());
    }
  }
  for (const raft::Entry& entry : entries) {
    copies.entries.insert({.term = entry.term, .index = entry.index});
  }
}

// Returns whether the end of the log can still be determined from this segment. The file must have its full length, and
// only valid records and unwritten blocks may follow the position in `mark`.
bool shows_end(Disk& disk, const std::string& folder, std::uint64_t sequence, const storage::LogMark& mark) {
  const std::string path = folder + "/" + storage::segment_name(sequence);
  const std::string bytes = read_around_bad_sectors(disk, path);
  const std::string written = without_old_sectors(bytes);
  const ByteView segment = ByteView(bytes).substr(0, written.size());
  const auto header = formats::decode_segment_header(segment.substr(0, formats::log_block_bytes));
  std::size_t at = storage::offset_of(mark.end);
  if (!header || header->generation != mark.generation || segment.size() < header->file_bytes ||
      written.find_first_not_of('\0', at - formats::log_block_bytes) >= at) {
    return false;
  }
  for (auto record = formats::decode_record(segment.substr(at), mark.generation);
       record && record->header.position == at; record = formats::decode_record(segment.substr(at), mark.generation)) {
    at += record->bytes;
  }
  return written.find_first_not_of('\0', at) == ByteView::npos;
}

}  // namespace

bool has_bad_open_segment(Disk& disk, const storage::Paths& paths) {
  const std::string folder = paths.log + "/log";
  const std::uint64_t newest = storage::newest_segment_in(disk.list(folder).value_or(std::vector<std::string>{}));
  const std::string bytes = read_around_bad_sectors(disk, fmt::format("{}/{}", folder, storage::segment_name(newest)));
  const auto header = formats::decode_segment_header(ByteView(bytes).substr(0, formats::log_block_bytes));
  return !header || header->sequence != newest;
}

raft::LogId find_reach(const formats::ContentFormat& format, Disk& disk, const storage::Paths& paths) {
  constexpr raft::LogId unknown{.term = Term{UINT64_MAX}, .index = raft::unknown_index};
  const auto peeked = storage::DataDirectory::peek(format, disk, paths, NodeId{});
  if (!peeked || !*peeked || !(*peeked)->mark()) {
    return unknown;
  }
  const storage::DataDirectory& directory = **peeked;
  const auto is_shown = [&](std::uint64_t sequence, const storage::LogMark& mark) {
    return shows_end(disk, directory.log_directory(), sequence, mark) ||
           shows_end(disk, directory.salvage_directory(), sequence, mark);
  };
  const storage::LogMark mark = *directory.mark();
  const storage::StoredLoss loss = directory.loss().value_or(storage::StoredLoss{});
  const storage::UnreadEnd old = loss.unread.value_or(storage::UnreadEnd{});
  const std::uint64_t newest =
      std::max(directory.newest_segment(),
               storage::newest_segment_in(disk.list(directory.log_directory()).value_or(std::vector<std::string>{})));
  if ((!mark.is_final && !mark.is_current && !is_shown(newest, mark)) ||
      (old.segment != 0 && !is_shown(old.segment, old.mark))) {
    return unknown;
  }
  Copies copies{.entries = {mark.last, old.mark.last}};
  add_copies(format, disk, paths, directory.loss().has_value(), copies);
  // A snapshot is written only after its entries. If those are missing, the blank blocks were not always blank, and
  // nothing shows how many more of them held entries.
  const raft::LogId last = *copies.entries.rbegin();
  return !mark.is_final && !mark.is_current && last.index < copies.snapshot ? unknown : last;
}

void add_copies(const formats::ContentFormat& format, Disk& disk, const storage::Paths& paths, bool with_salvage,
                Copies& copies) {
  auto peeked = storage::DataDirectory::peek(format, disk, paths, NodeId{});
  if (!peeked || !*peeked) {
    return;
  }
  storage::DataDirectory& directory = **peeked;
  const auto salvaged =
      with_salvage ? storage::list_salvaged_snapshots(directory) : std::vector<storage::SnapshotFile>{};
  for (const auto& files : {storage::list_snapshots(directory), salvaged}) {
    for (const storage::SnapshotFile& file : files.value_or(std::vector<storage::SnapshotFile>{})) {
      const Result<formats::SnapshotHeader> header = storage::verify_snapshot(directory, file);
      copies.snapshot = std::max(copies.snapshot, header ? header->point.index : Index{});
    }
  }
  for (const std::string& folder : {directory.log_directory(), with_salvage ? directory.salvage_directory() : "none"}) {
    for (const std::string& name : disk.list(folder).value_or(std::vector<std::string>{})) {
      if (const std::optional<std::uint64_t> sequence = storage::parse_segment_name(name)) {
        add_records(read_around_bad_sectors(disk, fmt::format("{}/{}", folder, name)), *sequence, copies);
      }
    }
  }
}

}  // namespace quorate::sim
