#include "replicated_log/formats/disk/snapshot_format.hpp"

#include <limits>
#include <zstd.h>
#include <zstd_errors.h>

#include "replicated_log/formats/entry/configuration.hpp"
#include "replicated_log/formats/packing.hpp"
#include "support/base/checksum.hpp"
#include "support/base/ensure.hpp"

namespace quorate::formats {

namespace {

constexpr std::uint64_t header_mark = 0x00504E53524F5551;  // "QUORSNP\0"
constexpr std::uint32_t header_version = 2;
constexpr std::size_t header_fixed_bytes = 24;  // Mark, version, length of the rest, checksum.

constexpr std::uint64_t pending_change_tag = 1;  // The tag of this header extension.

constexpr std::uint32_t block_mark = 0x4B4C4251;  // "QBLK". The file header's version determines the block layout.
constexpr std::size_t block_checked_from = 8;     // The checksum covers the bytes after its own field.
constexpr std::uint32_t codec_stored = 0;
constexpr std::uint32_t codec_zstd = 1;

constexpr std::uint64_t footer_mark = 0x00444E45524F5551;  // "QUOREND\0"

constexpr std::size_t stream_bytes_min = 1 + 8 + 1 + 1;

std::unexpected<Error> corrupt_snapshot(const char* what) {
  return failure(ErrorCode::corrupt, std::string("snapshot: ") + what);
}

void pack_header_body(Packer& packer, const SnapshotHeader& header) {
  packer.write_fixed64(header.cluster_high);
  packer.write_fixed64(header.cluster_low);
  packer.write_varint(raw(header.point.term));
  packer.write_varint(raw(header.point.index));
  packer.write_zigzag(raw(header.zxid_base));
  packer.write_varint(header.feature_level);
  packer.write_varint(raw(header.configuration_entry.term));
  packer.write_varint(raw(header.configuration_entry.index));
  std::string configuration;
  encode_configuration(configuration, header.configuration);
  packer.write_sized(configuration);
  packer.write_varint(header.streams.size());
  for (const StreamPosition& position : header.streams) {
    packer.write_varint(encoded(position.stream.server));
    packer.write_fixed64(position.stream.incarnation);
    packer.write_varint(position.stream.start);
    packer.write_varint(position.number);
  }
  if (header.pending_change) {
    std::string change;
    Packer change_packer(change);
    change_packer.write_varint(raw(header.pending_change->asked));
    change_packer.write_raw(header.pending_change->servers);
    packer.write_varint(pending_change_tag);
    packer.write_sized(change);
  }
  packer.write_raw(header.extensions);
}

void read_extensions(Unpacker& unpacker, SnapshotHeader& header) {
  if (const std::optional<ByteView> bytes = take_extension(unpacker, pending_change_tag)) {
    Unpacker extension(*bytes);
    formats::PendingChange& change = header.pending_change.emplace();
    change.asked = Index{extension.read_varint()};
    change.servers = extension.read_raw(extension.remaining());
    if (!extension.ok()) {
      unpacker.fail();
    }
  }
  header.extensions = unpacker.read_raw(unpacker.remaining());
}

// Returns an error for an invalid configuration. Truncated input only marks the unpacker as failed.
Result<void> read_header_configuration(Unpacker& unpacker, SnapshotHeader& header) {
  header.configuration_entry.term = Term{unpacker.read_varint()};
  header.configuration_entry.index = Index{unpacker.read_varint()};
  const ByteView blob = unpacker.read_sized();
  if (!unpacker.ok()) {
    return {};
  }
  Result<raft::Configuration> configuration = decode_configuration(blob);
  if (!configuration) {
    return failure(configuration.error().code, "snapshot: " + configuration.error().message);
  }
  header.configuration = std::move(*configuration);
  return {};
}

Result<void> read_header_body(Unpacker& unpacker, SnapshotHeader& header) {
  header.cluster_high = unpacker.read_fixed64();
  header.cluster_low = unpacker.read_fixed64();
  header.point.term = Term{unpacker.read_varint()};
  header.point.index = Index{unpacker.read_varint()};
  header.zxid_base = Zxid{unpacker.read_zigzag()};
  header.feature_level =
      static_cast<std::uint32_t>(unpacker.read_varint_up_to(std::numeric_limits<std::uint32_t>::max()));
  if (auto read = read_header_configuration(unpacker, header); !read) {
    return read;
  }
  for (std::size_t left = unpacker.read_count(stream_bytes_min); left > 0 && unpacker.ok(); --left) {
    StreamPosition position;
    position.stream.server = NodeId{unpacker.read_varint()};
    position.stream.incarnation = unpacker.read_fixed64();
    position.stream.start = unpacker.read_varint();
    position.number = unpacker.read_varint();
    header.streams.push_back(position);
  }
  read_extensions(unpacker, header);
  if (!unpacker.finished()) {
    return undecodable(unpacker, "snapshot", "the header");
  }
  if (header.feature_level > known_feature_level()) {
    return newer_than_known("snapshot", "feature level " + std::to_string(header.feature_level));
  }
  return {};
}

// The version and length fields precede the checksum. They are covered by being used as its seed.
std::uint64_t header_sum(ByteView bytes, std::size_t length) {
  return checksum(bytes.substr(header_fixed_bytes, length), get_little<std::uint64_t>(bytes.data() + 8));
}

}  // namespace

void encode_snapshot_header(std::string& out, const SnapshotHeader& header) {
  ensure(header.version >= header_version, "only the current versions are written");
  const std::size_t start = out.size();
  out.resize(start + header_fixed_bytes);
  Packer packer(out);
  pack_header_body(packer, header);
  ensure(out.size() - start <= snapshot_header_bytes_max, "a snapshot header is within its size limit");
  const std::size_t length = out.size() - start - header_fixed_bytes;
  char* at = put_little(out.data() + start, header_mark);
  at = put_little(at, header.version);
  at = put_little(at, static_cast<std::uint32_t>(length));
  put_little(at, header_sum(ByteView(out).substr(start), length));
}

Result<std::pair<SnapshotHeader, std::size_t>> decode_snapshot_header(ByteView bytes) {
  if (bytes.size() < header_fixed_bytes) {
    return corrupt_snapshot("shorter than its header");
  }
  Unpacker fixed(bytes.substr(0, header_fixed_bytes));
  SnapshotHeader header;
  const std::uint64_t mark = fixed.read_fixed64();
  header.version = fixed.read_fixed32();
  const std::size_t length = fixed.read_fixed32();
  const std::uint64_t sum = fixed.read_fixed64();
  if (mark != header_mark) {
    return corrupt_snapshot("the header is missing");
  }
  if (length > bytes.size() - header_fixed_bytes || length > snapshot_header_bytes_max) {
    return corrupt_snapshot("the header is truncated");
  }
  if (sum != header_sum(bytes, length)) {
    return corrupt_snapshot("the header's checksum does not match");
  }
  if (header.version < header_version || header.version > snapshot_version_with_attachments) {
    return newer_than_known("snapshot", "format version " + std::to_string(header.version));
  }
  Unpacker body(bytes.substr(header_fixed_bytes, length));
  if (const auto read = read_header_body(body, header); !read) {
    return std::unexpected(read.error());
  }
  return std::pair(std::move(header), header_fixed_bytes + length);
}

void encode_block(std::string& out, ByteView items, int compression_level) {
  ensure(items.size() <= snapshot_block_raw_bytes_max, "a block is within the size that readers accept");
  const std::size_t start = out.size();
  const std::size_t data_at = start + snapshot_block_header_bytes;
  const std::size_t room = ZSTD_compressBound(items.size());
  std::uint32_t codec = codec_zstd;
  out.resize_and_overwrite(data_at + room, [&](char* data, std::size_t) {
    const std::size_t bytes = ZSTD_compress(data + data_at, room, items.data(), items.size(), compression_level);
    if (ZSTD_isError(bytes) == 0 && bytes < items.size()) {
      return data_at + bytes;
    }
    codec = codec_stored;
    return data_at + items.copy(data + data_at, items.size());
  });
  const std::size_t compressed = out.size() - data_at;
  char* at = out.data() + start + block_checked_from;
  at = put_little(at, block_mark);
  at = put_little(at, static_cast<std::uint32_t>(items.size()));
  at = put_little(at, static_cast<std::uint32_t>(compressed));
  put_little(at, codec);
  put_little(out.data() + start, checksum(ByteView(out).substr(start + block_checked_from)));
}

namespace {

struct BlockHeader {
  std::uint64_t checksum = 0;
  std::size_t raw_bytes = 0;
  std::size_t compressed_bytes = 0;
  std::uint32_t codec = 0;
};

Result<BlockHeader> decode_block_header(ByteView bytes) {
  if (bytes.size() < snapshot_block_header_bytes) {
    return corrupt_snapshot("a block is truncated");
  }
  Unpacker unpacker(bytes.substr(0, snapshot_block_header_bytes));
  BlockHeader header;
  header.checksum = unpacker.read_fixed64();
  const std::uint32_t mark = unpacker.read_fixed32();
  header.raw_bytes = unpacker.read_fixed32();
  header.compressed_bytes = unpacker.read_fixed32();
  header.codec = unpacker.read_fixed32();
  if (mark != block_mark) {
    return corrupt_snapshot("a block header is missing");
  }
  const bool stored_whole = header.codec != codec_stored || header.compressed_bytes == header.raw_bytes;
  if (header.raw_bytes > snapshot_block_raw_bytes_max || header.compressed_bytes > header.raw_bytes || !stored_whole) {
    return corrupt_snapshot("a block has impossible sizes");
  }
  return header;
}

}  // namespace

Result<std::size_t> peek_block_bytes(ByteView header) {
  const Result<BlockHeader> decoded = decode_block_header(header);
  if (!decoded) {
    return std::unexpected(decoded.error());
  }
  return snapshot_block_header_bytes + decoded->compressed_bytes;
}

Result<BlockFrame> peek_block(ByteView bytes) {
  const Result<BlockHeader> header = decode_block_header(bytes);
  if (!header) {
    return std::unexpected(header.error());
  }
  BlockFrame frame;
  frame.raw_bytes = header->raw_bytes;
  frame.bytes = snapshot_block_header_bytes + header->compressed_bytes;
  if (frame.bytes > bytes.size()) {
    return corrupt_snapshot("a block is truncated");
  }
  if (header->checksum != checksum(bytes.substr(block_checked_from, frame.bytes - block_checked_from))) {
    return corrupt_snapshot("a block's checksum does not match");
  }
  if (header->codec != codec_stored && header->codec != codec_zstd) {
    return newer_than_known("snapshot", "a block's compression " + std::to_string(header->codec));
  }
  frame.is_stored = header->codec == codec_stored;
  frame.compressed = bytes.substr(snapshot_block_header_bytes, header->compressed_bytes);
  return frame;
}

Result<std::string> open_block(const BlockFrame& block) {
  if (block.is_stored) {
    return std::string(block.compressed);
  }
  // The zstd frame must declare the same size as the block header before memory is allocated (S-601).
  if (ZSTD_getFrameContentSize(block.compressed.data(), block.compressed.size()) != block.raw_bytes) {
    return corrupt_snapshot("a block's sizes do not agree");
  }
  std::string items;
  std::size_t taken = 0;
  items.resize_and_overwrite(block.raw_bytes, [&](char* data, std::size_t) {
    taken = ZSTD_decompress(data, block.raw_bytes, block.compressed.data(), block.compressed.size());
    return ZSTD_isError(taken) != 0 ? std::size_t{0} : taken;
  });
  if (ZSTD_getErrorCode(taken) == ZSTD_error_memory_allocation) {
    return failure(ErrorCode::busy, "there is no memory to decompress a block");  // This is no damage.
  }
  if (taken != block.raw_bytes) {
    return corrupt_snapshot("a block does not decompress");
  }
  return items;
}

std::uint64_t extend_digest(std::uint64_t digest, ByteView part) {
  return checksum(part, digest);
}

void encode_snapshot_footer(std::string& out, const SnapshotFooter& footer) {
  const std::size_t start = out.size();
  Packer packer(out);
  packer.write_fixed64(footer_mark);
  packer.write_fixed64(footer.blocks);
  packer.write_fixed64(footer.items);
  packer.write_fixed64(footer.file_bytes);
  packer.write_fixed64(footer.digest);
  packer.write_fixed64(checksum(ByteView(out).substr(start)));
  ensure(out.size() - start == snapshot_footer_bytes, "a footer has a fixed size");
}

Result<SnapshotFooter> decode_snapshot_footer(ByteView last_bytes) {
  if (last_bytes.size() < snapshot_footer_bytes) {
    return corrupt_snapshot("shorter than its footer");
  }
  const ByteView bytes = last_bytes.substr(last_bytes.size() - snapshot_footer_bytes);
  Unpacker unpacker(bytes);
  const std::uint64_t mark = unpacker.read_fixed64();
  SnapshotFooter footer;
  footer.blocks = unpacker.read_fixed64();
  footer.items = unpacker.read_fixed64();
  footer.file_bytes = unpacker.read_fixed64();
  footer.digest = unpacker.read_fixed64();
  const std::size_t checked = unpacker.position();
  if (mark != footer_mark) {
    return corrupt_snapshot("the footer is missing: the file is unfinished or truncated");
  }
  if (unpacker.read_fixed64() != checksum(bytes.substr(0, checked))) {
    return corrupt_snapshot("the footer's checksum does not match");
  }
  return footer;
}

}  // namespace quorate::formats
