#include "sim/damage/copies.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <span>
#include <string>
#include <vector>

#include "formats/disk/log_format.hpp"
#include "formats/entry/batch.hpp"
#include "storage/segment.hpp"
#include "storage/snapshots.hpp"

namespace quorate::sim {

namespace {

// Blocks that cannot be read are left blank.
std::string read_around_bad_sectors(Disk& disk, const std::string& path) {
  const auto file = disk.open(path, storage::Disk::Open::existing);
  std::string bytes(file ? (*file)->size().value_or(0) : 0, '\0');
  for (std::size_t at = 0; at < bytes.size(); at += formats::log_block_bytes) {
    (void)(*file)->read(at, std::span(bytes).subspan(at, std::min(formats::log_block_bytes, bytes.size() - at)));
  }
  return bytes;
}

// Without the header, nothing tells a record from a client's value that poses as one.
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

}  // namespace

void add_copies(const formats::ContentFormat& format, Disk& disk, const storage::Paths& paths, bool with_salvage,
                Copies& copies) {
  auto peeked = storage::DataDirectory::peek(format, disk, paths, NodeId{});
  if (!peeked || !*peeked) {
    return;
  }
  storage::DataDirectory& directory = **peeked;
  for (const storage::SnapshotFile& file :
       storage::list_snapshots(directory).value_or(std::vector<storage::SnapshotFile>{})) {
    const Result<formats::SnapshotHeader> header = storage::verify_snapshot(directory, file);
    copies.snapshot = std::max(copies.snapshot, header ? header->point.index : Index{});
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
