#pragma once

// The format of a snapshot file (docs/internals/formats/snapshot.md): a header, compressed and checksummed blocks of
// items, and a footer with counts and a digest of the whole file. Blocks are independent, so they can be written and
// loaded in parallel. This code does no I/O.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/formats/entry/command_header.hpp"
#include "replicated_log/formats/feature_level.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/limits.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

struct StreamPosition {
  StreamId stream;
  std::uint64_t number = 0;  // The number of the stream's last executed command.
};

// A file of this version has a list of attachments before its footer. This version is written only for snapshots that
// may have attachments.
inline constexpr std::uint32_t snapshot_version_with_attachments = 3;

struct SnapshotHeader {
  std::uint32_t version = 2;
  std::uint64_t cluster_high = 0;
  std::uint64_t cluster_low = 0;
  raft::LogId point = {};  // The last entry that the state includes.
  Zxid zxid_base{};        // The application may number each entry as this base plus the entry's index.
  std::uint32_t feature_level = first_feature_level;
  raft::Configuration configuration = {};
  raft::LogId configuration_entry{};  // The configuration's log entry, or zero for the bootstrap configuration.
  std::vector<StreamPosition> streams = {};
  std::optional<PendingChange> pending_change = {};
  std::string extensions = {};  // Application-defined, with tags above 1. See ContentFormat::check_header.
};

// The maximum size of a header. Reading this much of a file always yields the whole header.
inline constexpr std::size_t snapshot_header_bytes_max = 1U << 20;
void encode_snapshot_header(std::string& out, const SnapshotHeader& header);
// Returns the header and its length in bytes. Errors here and below: corrupt, unsupported.
Result<std::pair<SnapshotHeader, std::size_t>> decode_snapshot_header(ByteView bytes);

// Items are appended to a block until its uncompressed size reaches this.
inline constexpr std::size_t snapshot_block_bytes = 256U << 10;

// A block holds zstd-compressed items, with its lengths and a checksum. Sizes are checked against these limits before
// memory is allocated (S-601). The largest item has a name and data that each filled a whole request. The largest block
// was one byte short of full when such an item was added.
inline constexpr std::size_t snapshot_item_bytes_max = 2 * limits::frame_bytes_ceiling + 1024;
inline constexpr std::size_t snapshot_block_raw_bytes_max = (1U << 20) + snapshot_item_bytes_max;
inline constexpr std::size_t snapshot_block_header_bytes = 24;
static_assert(snapshot_block_bytes < (1U << 20));

// The default, zstd level -1, is twice as fast as level 1. On incompressible values its output is just as small.
void encode_block(std::string& out, ByteView items, int compression_level = -1);
struct BlockFrame {
  ByteView compressed;
  std::size_t raw_bytes = 0;
  std::size_t bytes = 0;   // The size of the whole block, including its header.
  bool is_stored = false;  // The items are stored raw, because compression did not shrink them.
};
// Returns the size of a whole block, given its header. The size is within the limits, but the checksum is not verified.
Result<std::size_t> peek_block_bytes(ByteView header);
// Returns the block at the start of `bytes`, after verifying its checksum.
Result<BlockFrame> peek_block(ByteView bytes);
Result<std::string> open_block(const BlockFrame& block);

// Adds one part to a file's digest. Start from 0, and add the header and then each block in order. This takes a single
// pass, and detects a swapped, missing or foreign block.
[[nodiscard]] std::uint64_t extend_digest(std::uint64_t digest, ByteView part);

struct SnapshotFooter {
  std::uint64_t blocks = 0;
  std::uint64_t items = 0;
  std::uint64_t file_bytes = 0;  // The size of the whole file, including the footer.
  std::uint64_t digest = 0;      // extend_digest() over all bytes before the footer.
};
inline constexpr std::size_t snapshot_footer_bytes = 48;
void encode_snapshot_footer(std::string& out, const SnapshotFooter& footer);
Result<SnapshotFooter> decode_snapshot_footer(ByteView last_bytes);

}  // namespace quorate::formats
