#include "replicated_log/storage/segment/old_sectors.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "replicated_log/formats/disk/log_format.hpp"
#include "replicated_log/formats/packing.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/checksum.hpp"

namespace quorate::storage {
namespace {

constexpr std::size_t fingerprint_bytes = 4;
constexpr std::size_t table_bytes_a_block = formats::log_block_bytes / sector_bytes * fingerprint_bytes;
// This trailer has an odd length, so the size of a file shows whether it has a table.
constexpr std::string_view table_end = "QUOROLD\x01\n";
constexpr std::uint64_t piece_bytes = 1U << 20;

std::uint64_t table_offset(std::uint64_t segment_bytes, std::uint64_t offset) {
  return segment_bytes + (offset / sector_bytes * fingerprint_bytes);
}

std::string fingerprints_of(ByteView contents) {
  std::string table;
  formats::Packer packer(table);
  for (std::size_t at = 0; at + sector_bytes <= contents.size(); at += sector_bytes) {
    packer.write_fixed32(static_cast<std::uint32_t>(checksum(contents.substr(at, sector_bytes))));
  }
  return table;
}

bool read_piece(File& file, std::uint64_t offset, std::uint64_t end, std::string& piece) {
  piece.resize(std::min(piece_bytes, end - offset));
  return file.read(offset, piece).value_or(0) == piece.size();
}

// The fingerprints of the first piece are written last, so they show whether the whole table is current.
Result<void> write_table(File& file, std::uint64_t bytes, std::string table) {
  const std::size_t first = table_offset(0, std::min(piece_bytes, bytes));
  table.append(table_end);
  if (auto written = write_durably(file, bytes + first, ByteView(table).substr(first)); !written) {
    return written;
  }
  return write_durably(file, bytes, ByteView(table).substr(0, first));
}

}  // namespace

std::uint64_t bytes_before_table(std::uint64_t file_bytes) {
  constexpr std::uint64_t unit = formats::log_block_bytes + table_bytes_a_block;
  return file_bytes % unit == table_end.size() ? file_bytes / unit * formats::log_block_bytes : file_bytes;
}

Result<bool> record_old_sectors(File& file, std::uint64_t bytes) {
  std::string piece;
  if (bytes % formats::log_block_bytes != 0 || !read_piece(file, 0, bytes, piece)) {
    return false;
  }
  std::string table = fingerprints_of(piece);
  if (blank_old_sectors(file, 0, piece) && piece.find_first_not_of('\0') == std::string::npos) {
    const Result<void> synced = file.sync();  // An earlier process may have been killed before it synced the file.
    return synced ? Result<bool>(true) : std::unexpected(synced.error());
  }
  for (std::uint64_t offset = piece_bytes; offset < bytes; offset += piece_bytes) {
    if (!read_piece(file, offset, bytes, piece)) {
      return false;
    }
    table += fingerprints_of(piece);
  }
  const Result<void> written = write_table(file, bytes, std::move(table));
  if (!written && written.error().code != ErrorCode::no_space) {
    return std::unexpected(written.error());
  }
  return written.has_value();
}

Result<void> blank_old_sectors(File& file, std::uint64_t offset, std::span<char> contents) {
  const Result<std::uint64_t> size = file.size();
  if (!size || bytes_before_table(*size) == *size) {
    return size ? Result<void>() : std::unexpected(size.error());
  }
  std::string table(table_offset(0, contents.size()), '\0');
  const Result<std::size_t> got = file.read(table_offset(bytes_before_table(*size), offset), table);
  if (!got) {
    return is_unreadable(got.error()) ? Result<void>{} : std::unexpected(got.error());
  }
  blank_old_sectors(ByteView(table).substr(0, *got), contents);
  return {};
}

void blank_old_sectors(ByteView table, std::span<char> contents) {
  const std::string present = fingerprints_of(ByteView(contents.data(), contents.size()));
  for (std::size_t at = 0; at + fingerprint_bytes <= std::min(table.size(), present.size()); at += fingerprint_bytes) {
    if (table.substr(at, fingerprint_bytes) == ByteView(present).substr(at, fingerprint_bytes)) {
      std::ranges::fill(contents.subspan(at / fingerprint_bytes * sector_bytes, sector_bytes), '\0');
    }
  }
}

std::string read_old_sectors(File& file, std::uint64_t bytes) {
  const std::uint64_t size = file.size().value_or(0);
  if (size == bytes || bytes_before_table(size) != bytes) {
    return {};
  }
  std::string table(table_offset(0, bytes), '\0');
  table.resize(file.read(bytes, table).value_or(0));
  // begin_segment() overwrites the first two blocks, so their old contents cannot return.
  std::fill_n(table.begin(), std::min<std::size_t>(table.size(), 2 * table_bytes_a_block), '\0');
  return table;
}

UnwrittenCounts UnwrittenCounts::count(ByteView contents, ByteView table, std::uint64_t offset) {
  static constexpr std::array<char, sector_bytes> zeros{};
  UnwrittenCounts counts;
  for (std::size_t at = 0; at + sector_bytes <= contents.size(); at += sector_bytes) {
    const ByteView sector = contents.substr(at, sector_bytes);
    const std::uint64_t entry = table_offset(0, offset + at);
    if (sector == ByteView(zeros.data(), zeros.size())) {
      ++counts.blank;
    } else if (entry < table.size() && table.substr(entry, fingerprint_bytes) == fingerprints_of(sector)) {
      ++counts.old;
    }
  }
  return counts;
}

std::string UnwrittenCounts::encode(ByteView record) const {
  std::string stored;
  formats::Packer packer(stored);
  packer.write_fixed32(blank);
  packer.write_fixed32(old);
  packer.write_fixed64(checksum(stored, formats::Unpacker(record).read_fixed64()));
  return stored;
}

UnwrittenCounts UnwrittenCounts::decode(ByteView stored, ByteView record) {
  formats::Unpacker unpacker(stored);
  const UnwrittenCounts counts{.blank = unpacker.read_fixed32(), .old = unpacker.read_fixed32()};
  return counts.encode(record) == stored ? counts : UnwrittenCounts{};
}

bool has_room_for_counts(std::size_t payload_bytes) {
  return formats::record_bytes(payload_bytes + formats::record_link_bytes + UnwrittenCounts::stored_bytes) ==
         formats::record_bytes(payload_bytes);
}

}  // namespace quorate::storage
