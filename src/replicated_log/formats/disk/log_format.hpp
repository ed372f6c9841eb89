#pragma once

// The format of the write-ahead log (docs/internals/formats/log.md). It is little-endian, versioned, and checksummed
// with XXH3 seeded by the segment's generation. This code does no I/O: the storage module owns the files.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "replicated_log/raft/common/types.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

// Segment headers and records start at block boundaries and are padded to whole blocks. A synced block is therefore
// never written again, and a later torn write cannot damage acknowledged bytes.
inline constexpr std::size_t log_block_bytes = 4096;

// The first block of a segment.
struct SegmentHeader {
  std::uint32_t version = 1;
  std::uint64_t cluster = 0;      // First 64 bits of the cluster id.
  std::uint64_t incarnation = 0;  // First 64 bits of the data directory's incarnation.
  std::uint64_t sequence = 0;     // Segments are numbered without gaps.
  std::uint64_t generation = 0;   // Changes each time the file is recycled. Seeds the records' checksums.
  std::uint64_t chain = 0;        // The RecordHeader::chain of the segment's first record.
  Index first_index{};            // The first entry that this segment may hold.
  raft::HardState hard_state;     // The state when the segment was created, so older segments can be deleted.
  std::uint64_t file_bytes = 0;   // The size of the whole file, or 0 if written by the first release.
  std::uint64_t starts = 0;       // The server's start counter at creation, or 0 if not recorded.
};
void encode_segment_header(std::string& out, const SegmentHeader& header);  // log_block_bytes long.
// Errors: corrupt if the block holds no valid header (it may be preallocated or torn); unsupported for a newer version
// or an unknown field.
Result<SegmentHeader> decode_segment_header(ByteView block);

// A record consists of this header, a payload of batches (replicated_log/formats/entry/batch.hpp), and padding up to
// the next block boundary. One flush writes one record.
struct RecordHeader {
  std::uint32_t payload_bytes = 0;
  std::uint64_t position = 0;        // The record's offset in its segment. Detects a misdirected write.
  std::uint64_t chain = 0;           // The previous record's checksum. Detects a missing or swapped record.
  std::uint64_t synced_through = 0;  // Highest log position (segment sequence << 32 | offset) known durable.
  Index commit_hint{};               // An index that was known to be committed at the time of writing.
  std::optional<raft::HardState> hard_state;
};
inline constexpr std::size_t record_header_bytes = 72;
inline constexpr std::size_t record_payload_bytes_max = std::size_t{1} << 30;

// Returns the size of a record on disk, including header and padding.
constexpr std::size_t record_bytes(std::size_t payload_bytes) {
  return (record_header_bytes + payload_bytes + log_block_bytes - 1) / log_block_bytes * log_block_bytes;
}

// Appends a record and returns its checksum, which covers header and payload and becomes the next record's `chain`. The
// size of `payload` is used instead of header.payload_bytes.
std::uint64_t encode_record(std::string& out, const RecordHeader& header, ByteView payload, std::uint64_t generation);

// These encode a record without copying the payload. begin_record() reserves the header and returns the record's
// offset. The caller then appends batches to `out`, and finish_record() fills in the header and the padding.
[[nodiscard]] std::size_t begin_record(std::string& out);
std::uint64_t finish_record(std::string& out, std::size_t start, const RecordHeader& header, std::uint64_t generation);

struct DecodedRecord {
  RecordHeader header;
  ByteView payload;
  std::uint64_t checksum = 0;
  std::size_t bytes = 0;           // The size of the whole record, including padding.
  bool has_unknown_flags = false;  // A newer version wrote the record, so it must not be used.
};
// Decodes the record at the start of `bytes`, which must include its padding. Returns nothing if the bytes are zeros,
// torn, damaged or of another generation. The caller must check header.position. Any input is safe, and input without
// the record mark and this generation is rejected cheaply.
[[nodiscard]] std::optional<DecodedRecord> decode_record(ByteView bytes, std::uint64_t generation);

// Writes a link at the start of a record's padding: the term and index of the entry before the record's first one. With
// it, an intact record that follows damage can be reattached to a log. If the link does not fit or `previous`
// is unknown, one nonzero byte is written instead, so that the record's last sector never looks unwritten. `record` is
// a complete record from finish_record().
inline constexpr std::size_t record_link_bytes = 24;
void put_record_link(std::span<char> record, std::size_t payload_bytes, std::optional<raft::LogId> previous);
// Returns the link of a record from decode_record(), whose input buffer must still be alive. Records written by earlier
// releases have no link.
[[nodiscard]] std::optional<raft::LogId> record_link(const DecodedRecord& record);

// Reads a record header without verifying the checksum, to describe a damaged record or to bound the cost of verifying
// it. Returns nothing if the record mark is missing or the generation differs.
[[nodiscard]] std::optional<RecordHeader> peek_record(ByteView bytes, std::uint64_t generation);
// Reads the field RecordHeader::chain, even if the bytes do not look like a record.
[[nodiscard]] std::uint64_t peek_chain(ByteView bytes);
// Reads a record's generation field, even if the bytes do not look like a record.
[[nodiscard]] std::uint64_t peek_generation(ByteView bytes);

}  // namespace quorate::formats
