#include "replicated_log/formats/entry/batch.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "replicated_log/formats/packing.hpp"
#include "support/base/checksum.hpp"
#include "support/base/ensure.hpp"
#include "support/base/ids.hpp"

namespace quorate::formats {

namespace {

// "QBT" and the version (docs/internals/formats/log.md).
constexpr std::uint32_t magic = 0x00544251;
constexpr std::uint32_t magic_mask = 0x00FFFFFF;
constexpr std::uint32_t version = 1;
// The checksum covers the bytes from this offset on. The first 8 bytes of the batch are the checksum's seed.
constexpr std::size_t checked_from = 16;
constexpr std::size_t checksum_at = 8;
constexpr std::size_t entry_bytes_min = 2;
constexpr auto last_kind = raft::EntryKind::configuration;

static_assert(batch_encoded_bytes_max <= static_cast<std::size_t>(std::numeric_limits<std::int32_t>::max()));

std::size_t encoded_bytes(const raft::Entry& entry) {
  return varint_bytes(entry.command.size()) + 1 + entry.command.size();
}

bool continues(const raft::Entry& entry, const raft::Entry& first, Index index) {
  return entry.term == first.term && entry.time == first.time && entry.index == index;
}

std::uint64_t sum_of(ByteView batch) {
  return checksum(batch.substr(checked_from), get_little<std::uint64_t>(batch.data()));
}

[[gnu::noinline]] std::unexpected<Error> corrupt_batch(const char* what) {
  return failure(ErrorCode::corrupt, std::string("batch of log entries: ") + what);
}

struct BatchHeader {
  std::size_t bytes = 0;  // The size of the whole batch.
  Term term{};
  Index first{};
  WallTime time{};
  std::size_t count = 0;
};

// Returns the header if the whole batch is present and its checksum matches.
Result<BatchHeader> decode_batch_header(ByteView bytes) {
  if (bytes.size() < batch_header_bytes) {
    return corrupt_batch("shorter than its header");
  }
  Unpacker unpacker(bytes.substr(0, batch_header_bytes));
  const std::uint32_t mark = unpacker.read_fixed32();
  const std::size_t payload = unpacker.read_fixed32();
  const std::uint64_t sum = unpacker.read_fixed64();
  BatchHeader header;
  header.bytes = batch_header_bytes + payload;
  header.term = Term{unpacker.read_fixed64()};
  header.first = Index{unpacker.read_fixed64()};
  header.time = WallTime{static_cast<std::int64_t>(unpacker.read_fixed64())};
  header.count = unpacker.read_fixed32();
  if ((mark & magic_mask) != magic) {
    return corrupt_batch("no batch header found");
  }
  if (header.bytes > bytes.size() || header.bytes > batch_encoded_bytes_max) {
    return corrupt_batch("longer than the remaining data");
  }
  if (sum != sum_of(bytes.substr(0, header.bytes))) {
    return corrupt_batch("the checksum does not match");
  }
  if (mark >> 24 != version) {
    return newer_than_known("batch of log entries", "version " + std::to_string(mark >> 24));
  }
  return header;
}

// Validates the counts, because crafted input can have a correct checksum.
bool is_possible(const BatchHeader& header) {
  const std::size_t payload = header.bytes - batch_header_bytes;
  const bool fits =
      header.count >= 1 && header.count <= limits::batch_entries_max && header.count <= payload / entry_bytes_min;
  return fits && raw(header.first) >= 1 &&
         raw(header.first) <= std::numeric_limits<std::uint64_t>::max() - header.count;
}

[[gnu::flatten]] Result<void> decode_batch_entries(const Blob& bytes, const BatchHeader& header,
                                                   std::vector<raft::Entry>& into) {
  Unpacker unpacker(bytes.view().substr(0, header.bytes));
  unpacker.read_raw(batch_header_bytes);
  Index index = header.first;
  for (std::size_t i = 0; i < header.count; ++i) {
    const std::uint64_t length = unpacker.read_varint_up_to(limits::entry_bytes_max);
    const auto kind = static_cast<raft::EntryKind>(unpacker.read_byte());
    const std::size_t start = unpacker.position();
    unpacker.read_raw(length);
    if (!unpacker.ok()) {
      return corrupt_batch("an entry does not decode");
    }
    if (kind > last_kind) {
      return newer_than_known("log entry", "kind " + std::to_string(std::to_underlying(kind)));
    }
    into.push_back({.term = header.term,
                    .index = index,
                    .time = header.time,
                    .kind = kind,
                    .command = bytes.slice(start, length)});
    index = next(index);
  }
  if (!unpacker.finished()) {
    return corrupt_batch("trailing bytes after the last entry");
  }
  return {};
}

}  // namespace

[[gnu::flatten]] void encode_batch(std::string& out, std::span<const raft::Entry> entries) {
  ensure(!entries.empty(), "a batch has entries");
  ensure(entries.size() <= limits::batch_entries_max, "a batch is within the limits");
  const raft::Entry& first = entries.front();
  ensure(raw(first.index) >= 1, "the first entry of a log has index 1");
  std::size_t payload = 0;
  for (Index index = first.index; const raft::Entry& entry : entries) {
    ensure(continues(entry, first, std::exchange(index, next(index))) && payload < limits::batch_bytes_soft,
           "a batch is one run within the limits");
    ensure(entry.command.size() <= limits::entry_bytes_max, "an entry was bounded before it was proposed");
    ensure(entry.kind <= last_kind, "an entry has a known kind");
    payload += encoded_bytes(entry);
  }
  append_filled(out, batch_header_bytes + payload, [&](char* const start) {
    char* at = put_little(start, magic | (version << 24));
    at = put_little(at, static_cast<std::uint32_t>(payload));
    at += sizeof(std::uint64_t);
    at = put_little(at, raw(first.term));
    at = put_little(at, raw(first.index));
    at = put_little(at, raw(first.time));
    at = put_little(at, static_cast<std::uint32_t>(entries.size()));
    for (const raft::Entry& entry : entries) {
      at = put_varint(at, entry.command.size());
      *at++ = static_cast<char>(entry.kind);
      at = put_bytes(at, entry.command.view());
    }
    put_little(start + checksum_at, sum_of({start, batch_header_bytes + payload}));
  });
}

Result<std::size_t> decode_batch(const Blob& bytes, std::vector<raft::Entry>& into) {
  const Result<BatchHeader> header = decode_batch_header(bytes.view());
  if (!header) {
    return std::unexpected(header.error());
  }
  if (!is_possible(*header)) {
    return corrupt_batch("impossible counts");
  }
  const std::size_t before = into.size();
  if (const Result<void> decoded = decode_batch_entries(bytes, *header, into); !decoded) {
    into.resize(before);
    return std::unexpected(decoded.error());
  }
  return header->bytes;
}

std::size_t peek_batch_bytes(ByteView bytes) {
  Unpacker unpacker(bytes);
  const bool is_marked = (unpacker.read_fixed32() & magic_mask) == magic;
  return batch_header_bytes + (is_marked ? unpacker.read_fixed32() : 0);
}

std::size_t batch_length(std::span<const raft::Entry> entries) {
  if (entries.empty()) {
    return 0;
  }
  const std::size_t most = std::min(entries.size(), limits::batch_entries_max);
  std::size_t bytes = 0;
  std::size_t count = 0;
  for (Index index = entries[0].index; count < most && bytes < limits::batch_bytes_soft; index = next(index), ++count) {
    const raft::Entry& entry = entries[count];
    if (!continues(entry, entries[0], index)) {
      break;
    }
    bytes += encoded_bytes(entry);
  }
  return count;
}

}  // namespace quorate::formats
