#include "replicated_log/storage/opening/segment_list.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "replicated_log/storage/opening/salvage.hpp"
#include "replicated_log/storage/segment/segment.hpp"
#include "replicated_log/storage/segment/segment_reader.hpp"

namespace quorate::storage {

namespace {

std::optional<Fault> check_header(const formats::SegmentHeader& header, const SegmentFile& file,
                                  const Identity& identity) {
  using enum Fault::Cause;
  if (header.sequence != file.sequence) {
    return Fault{.cause = header_of_other_segment, .found = header.sequence};
  }
  if (header.incarnation != identity.incarnation_high) {
    return Fault{.cause = header_of_other_server};
  }
  if (header.cluster != 0 && identity.cluster_high != 0 && header.cluster != identity.cluster_high) {
    return Fault{.cause = header_of_other_cluster};
  }
  if (raw(header.first_index) == 0 || file.bytes > UINT32_MAX) {
    return Fault{.cause = header_invalid};
  }
  return std::nullopt;
}

}  // namespace

Result<SegmentList> SegmentList::read(const DataDirectory& directory) {
  const Result<std::vector<std::uint64_t>> sequences = list_segments(directory, directory.log_directory());
  if (!sequences) {
    return std::unexpected(sequences.error());
  }
  SegmentList list;
  for (const std::uint64_t sequence : *sequences) {
    if (const Result<void> added = list.add(directory, sequence); !added) {
      return std::unexpected(added.error());
    }
  }
  return list;
}

Result<void> SegmentList::add(const DataDirectory& directory, std::uint64_t sequence) {
  SegmentFile file{.sequence = sequence, .path = segment_path(directory, sequence)};
  auto reader = SegmentReader::open(directory.disk(), file.path, formats::log_block_bytes);
  if (!reader) {
    return std::unexpected(reader.error());
  }
  file.bytes = reader->bytes();
  const auto header = formats::decode_segment_header(reader->view(0, formats::log_block_bytes));
  if (!reader->access()) {
    return reader->access();
  }
  const bool is_readable = reader->read_error().empty();
  has_unreadable_ = has_unreadable_ || !is_readable;
  if (header) {
    file.fault = check_header(*header, file, directory.identity());
  } else if (header.error().code == ErrorCode::unsupported) {
    return failure(ErrorCode::unsupported, fmt::format("{}: {}", file.path, header.error().message));
  } else {
    file.fault = Fault{.cause = Fault::Cause::undecodable,
                       .detail = is_readable ? header.error().message : reader->read_error()};
  }
  if (!file.fault) {
    file.header = *header;
    starts_ = std::max(starts_, header->starts);
  }
  files_.push_back(std::move(file));
  return {};
}

// During an install, reading begins at the segment with the snapshot's last entry, because only that entry shows
// whether the log agrees with the snapshot. This is unnecessary if the install has already restarted the log.
std::optional<std::size_t> SegmentList::first_needed(const SnapshotPoint& snapshot) const {
  std::optional<std::size_t> start;
  for (std::size_t i = files_.size(); i > 0; --i) {
    const SegmentFile& file = files_[i - 1];
    if (!file.header || file.header->first_index > next(snapshot.id.index)) {
      continue;
    }
    start = start.value_or(i - 1);
    if (!snapshot.is_installing || file.header->first_index <= snapshot.id.index || file.restarts_log()) {
      return i - 1;
    }
  }
  return start;
}

std::size_t SegmentList::end_of_run(std::size_t start) const {
  std::size_t end = start + 1;
  while (end < files_.size() && files_[end].sequence == files_[end - 1].sequence + 1) {
    ++end;
  }
  return end;
}

// The headers give the exact count for all segments but the newest. The files' sizes bound it, so that a forged header
// cannot exhaust the memory (S-601).
std::size_t SegmentList::expected_entries(std::size_t start, std::size_t stop, Index snapshot) const {
  constexpr std::uint64_t usual_entry_bytes = 256;
  constexpr std::uint64_t small_entry_bytes = 32;
  const auto& newest = files_[stop - 1].header;
  const Index kept_from = std::max(files_[start].header->first_index, next(snapshot));
  if (!newest || newest->first_index < kept_from) {
    return 0;
  }
  std::uint64_t bytes_before = 0;
  for (std::size_t at = start; at + 1 < stop; ++at) {
    bytes_before += files_[at].bytes;
  }
  return std::min(raw(newest->first_index) - raw(kept_from), bytes_before / small_entry_bytes) +
         files_[stop - 1].bytes / usual_entry_bytes;
}

}  // namespace quorate::storage
