#include "replicated_log/storage/opening/evidence.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/formats/disk/log_format.hpp"
#include "replicated_log/formats/entry/batch.hpp"
#include "replicated_log/formats/entry/configuration.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "replicated_log/storage/segment/old_sectors.hpp"

namespace quorate::storage {

namespace {

bool has_several_voters(const raft::Configuration& configuration) {
  return std::ranges::count(configuration.members, raft::MemberRole::voter, &raft::Member::role) > 1;
}

void look_into(const Blob& payload, Evidence& evidence) {
  std::vector<raft::Entry> entries;
  std::size_t at = 0;
  while (at < payload.size()) {
    const auto length = formats::decode_batch(payload.slice(at, payload.size() - at), entries);
    if (!length) {
      break;
    }
    at += *length;
  }
  for (const raft::Entry& entry : entries) {
    evidence.last_index = std::max(evidence.last_index, entry.index);
    evidence.term = std::max(evidence.term, entry.term);
    if (entry.kind == raft::EntryKind::configuration) {
      const Result<raft::Configuration> configuration = formats::decode_configuration(entry.command.view());
      evidence.has_peers = evidence.has_peers || (configuration && has_several_voters(*configuration));
    }
  }
}

bool is_blank(ByteView bytes) {
  return bytes.find_first_not_of('\0') == ByteView::npos;
}

// Tolerates a few damaged bytes in a blank sector. A real record header has several times as many nonzero bytes.
bool is_nearly_blank(ByteView bytes) {
  constexpr std::ptrdiff_t stray_bytes_max = 4;
  return std::ssize(bytes) - std::ranges::count(bytes, '\0') <= stray_bytes_max;
}

// Returns the start and end offsets of the record's first invalid batch. Only that range is searched for unwritten
// sectors. Otherwise a damaged length field could include the zeros after the record, and make it look torn.
std::pair<std::size_t, std::size_t> first_bad_batch(const Blob& record) {
  std::vector<raft::Entry> entries;
  std::size_t at = formats::record_header_bytes;
  while (at < record.size()) {
    const Blob rest = record.slice(at, record.size() - at);
    entries.clear();
    const Result<std::size_t> length = formats::decode_batch(rest, entries);
    if (!length) {
      return {at, at + std::min(rest.size(), formats::peek_batch_bytes(rest.view()))};
    }
    at += *length;
  }
  return {at, at};
}

// Returns whether more of the record's sectors look unwritten than its writer has counted.
bool has_unintended_blanks(SegmentReader& segment, std::uint64_t offset, std::size_t payload_bytes) {
  const std::size_t used =
      (formats::record_header_bytes + payload_bytes + sector_bytes - 1) / sector_bytes * sector_bytes;
  const std::size_t end =
      formats::record_bytes(payload_bytes) + (has_room_for_counts(payload_bytes) ? 0 : formats::log_block_bytes);
  std::string written = segment.written(offset, end);
  const ByteView record = segment.view(offset, end).substr(0, end);
  if (record.size() < end) {
    return true;
  }
  if (offset == formats::log_block_bytes) {  // This block was cleared when the segment began, so it has no old sectors.
    written.replace(0, formats::log_block_bytes, record.substr(0, formats::log_block_bytes));
  }
  const ByteView stored = ByteView(written).substr(end - UnwrittenCounts::stored_bytes);
  const UnwrittenCounts intended = UnwrittenCounts::decode(stored, record);
  if (has_room_for_counts(payload_bytes) && !is_blank(stored) && intended.blank + intended.old == 0) {
    return false;  // A crash cannot garble the counts.
  }
  const std::uint32_t blank = UnwrittenCounts::count(record.substr(0, used)).blank;
  const std::uint32_t unwritten = UnwrittenCounts::count(ByteView(written).substr(0, used)).blank;
  return blank > intended.blank || unwritten > blank + intended.old;
}

}  // namespace

Remains examine(SegmentReader& segment, std::uint64_t offset, std::uint64_t generation) {
  const std::string written = segment.written(offset, 2 * formats::log_block_bytes);
  const ByteView blocks = segment.view(offset, 2 * formats::log_block_bytes).substr(0, 2 * formats::log_block_bytes);
  if (is_nearly_blank(ByteView(written).substr(0, sector_bytes))) {
    return Remains::nothing;
  }
  const auto claim = formats::peek_record(blocks, generation);
  constexpr std::size_t empty_record_bytes = formats::record_header_bytes + formats::record_link_bytes;
  if (blocks.size() < formats::log_block_bytes) {
    return Remains::damage;
  }
  // A record with a valid checksum does not count as a damaged empty one. It is a misdirected write, and may have
  // overwritten entries.
  const std::uint64_t written_as = formats::peek_generation(blocks);
  const bool is_own = written_as == generation || formats::peek_record(blocks, written_as).has_value();
  if (is_own && is_nearly_blank(ByteView(written).substr(empty_record_bytes)) &&
      !formats::decode_record(blocks, written_as)) {
    return Remains::empty_record;
  }
  if (!claim || claim->position != offset || claim->payload_bytes > formats::record_payload_bytes_max) {
    return Remains::damage;
  }
  const std::size_t bytes = formats::record_header_bytes + claim->payload_bytes;
  const ByteView whole = segment.view(offset, formats::record_bytes(claim->payload_bytes));
  if (!segment.read_error().empty() &&
      whole.substr(0, formats::record_bytes(claim->payload_bytes)).contains(std::string(sector_bytes, '\xFF'))) {
    // One of the record's blocks is unreadable. Blank sectors then do not show a torn write, because they may be zeros
    // in a client's data.
    return Remains::damage;
  }
  const auto [from, to] = first_bad_batch(Blob::copy(whole.substr(0, bytes)));
  const std::string sectors = segment.written(offset, formats::record_bytes(claim->payload_bytes));
  for (std::size_t sector = from / sector_bytes * sector_bytes; sector < to && from < to; sector += sector_bytes) {
    if (is_blank(ByteView(sectors).substr(sector, sector_bytes))) {
      return has_unintended_blanks(segment, offset, claim->payload_bytes) ? Remains::torn_write : Remains::damage;
    }
  }
  return Remains::damage;
}

Evidence search(SegmentReader& segment, std::uint64_t from, std::uint64_t generation) {
  Evidence evidence;
  // Each block that looks like a record costs a checksum over its claimed length, so forged lengths could make the
  // search quadratic. Real records do not overlap, and stay within this budget.
  std::uint64_t budget = 4 * segment.bytes() + (1U << 20);
  std::uint64_t offset = from;
  while (offset + formats::log_block_bytes <= segment.bytes()) {
    ByteView bytes = segment.view(offset, formats::log_block_bytes);
    const std::uint64_t start = offset;
    const auto claim = formats::peek_record(bytes, generation);
    offset += formats::log_block_bytes;
    if (!claim) {
      continue;
    }
    const std::uint64_t cost = std::min<std::uint64_t>(claim->payload_bytes, segment.bytes() - start);
    if (cost > budget) {
      evidence.judged = false;
      return evidence;
    }
    budget -= cost;
    bytes = segment.view(start, formats::record_bytes(claim->payload_bytes));
    const auto record = formats::decode_record(bytes, generation);
    if (!record) {
      continue;
    }
    ++evidence.records;
    evidence.synced_through = std::max(evidence.synced_through, record->header.synced_through);
    evidence.commit_hint = std::max(evidence.commit_hint, record->header.commit_hint);
    evidence.term = std::max(evidence.term, record->header.hard_state.value_or(raft::HardState{}).term);
    look_into(Blob::copy(record->payload), evidence);
    offset += record->bytes - formats::log_block_bytes;
  }
  return evidence;
}

}  // namespace quorate::storage
