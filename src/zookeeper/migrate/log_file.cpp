#include "zookeeper/migrate/log_file.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <utility>

#include "zookeeper/migrate/compression.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::migrate {

namespace {

using wire::TransactionType;

constexpr std::int32_t log_magic = 0x5a4b4c47;
constexpr std::int32_t log_version = 2;
constexpr std::size_t transaction_header_bytes = wire::TransactionHeader::bytes;
constexpr char end_mark = 'B';
// ZooKeeper adds more padding to a log when fewer than this many bytes of padding are left before a write.
constexpr std::size_t padding_margin_bytes = 4096;

// The payload of the record at `offset` if its length and end mark are in order; otherwise empty.
ByteView framed_payload(ByteView bytes, std::size_t offset) {
  wire::Reader reader(bytes.substr(offset));
  (void)reader.read_long();
  const ByteView payload = reader.read_buffer();
  const bool is_framed = reader.remaining() > 0 && payload.size() >= transaction_header_bytes &&
                         bytes[offset + reader.position()] == end_mark;
  return is_framed ? payload : ByteView{};
}

// Returns the offset of the trailing zero padding, which is usually most of the file.
std::size_t end_of_contents(ByteView bytes) {
  static constexpr std::array<char, 4096> zeros{};
  while (bytes.ends_with(ByteView(zeros.data(), zeros.size()))) {
    bytes.remove_suffix(zeros.size());
  }
  return bytes.find_last_not_of('\0') + 1;
}

struct SearchResult {
  std::int64_t last_zxid = 0;
  bool has_found = false;  // A valid record was found, or the search gave up before it could rule one out.
};

// Searches for valid records after damage. It tries every offset, because a length field may be the damaged part.
SearchResult search_records(ByteView bytes, std::size_t from) {
  constexpr std::string_view checksum_top("\0\0\0\0", 4);
  SearchResult result;
  std::size_t budget = 16 * bytes.size();
  for (std::size_t at = from, end = end_of_contents(bytes); at < end; ++at) {
    const std::size_t claimed = bytes.substr(at).starts_with(checksum_top) ? framed_payload(bytes, at).size() : 0;
    if (claimed > budget) {
      result.has_found = true;
      break;
    }
    budget -= claimed;
    if (const std::optional<LogRecord> record = claimed > 0 ? record_at(bytes, at) : std::nullopt) {
      result = {.last_zxid = std::max(result.last_zxid, record->stamp.zxid), .has_found = true};
      at += bytes_of(*record) - 1;
    }
  }
  return result;
}

void apply_change(const wire::TransactionChange& change, const LogRecord& record, DataTree& tree) {
  switch (change.type) {
    case TransactionType::create:
      return tree.create(change.path, change.data, tree.intern(change.acl), change.owner, change.number, record.stamp);
    case TransactionType::remove:
      return tree.remove(change.path, record.stamp.zxid);
    case TransactionType::set_data:
      return tree.set_data(change.path, change.data, change.number, record.stamp);
    case TransactionType::set_acl:
      return tree.set_acl(change.path, tree.intern(change.acl), change.number);
    case TransactionType::create_session:
      return tree.open_session(record.session, change.number);
    case TransactionType::close_session:
      return tree.close_session(record.session, record.stamp.zxid);
    default:
      return;
  }
}

}  // namespace

std::optional<LogRecord> record_at(ByteView bytes, std::size_t offset) {
  const ByteView payload = framed_payload(bytes, offset);
  const std::uint32_t sum = adler(payload);
  if (payload.empty() || wire::Reader(bytes.substr(offset)).read_long() != std::int64_t{sum}) {
    return std::nullopt;
  }
  const wire::TransactionHeader header = *wire::decode_transaction_header(payload);
  return LogRecord{.offset = offset,
                   .checksum = sum,
                   .session = header.session,
                   .stamp = header.stamp,
                   .type = std::to_underlying(header.type),
                   .body = payload.substr(transaction_header_bytes)};
}

std::size_t bytes_of(const LogRecord& record) {
  return record_prefix_bytes + transaction_header_bytes + record.body.size() + 1;
}

LogFile::LogFile(ByteView bytes) : bytes_(bytes) {
  wire::Reader reader(bytes);
  has_header_ = bytes.size() >= log_header_bytes && reader.read_int() == log_magic && reader.read_int() == log_version;
  offset_ = has_header_ ? log_header_bytes : 0;
}

std::optional<LogRecord> LogFile::next() {
  const std::optional<LogRecord> record = has_header_ ? record_at(bytes_, offset_) : std::nullopt;
  if (record) {
    last_record_bytes_ = bytes_of(*record);
    offset_ += last_record_bytes_;
  }
  return record;
}

bool LogFile::is_empty() const {
  const bool ends_in_first_prefix =
      bytes_.size() > log_header_bytes && bytes_.size() < log_header_bytes + record_prefix_bytes;
  return end_of_contents(bytes_) < log_header_bytes && !ends_in_first_prefix;
}

LogEnd LogFile::end() const {
  const std::size_t contents = end_of_contents(bytes_);
  if (!has_header_) {
    return contents < log_header_bytes ? LogEnd::torn : LogEnd::damaged;
  }
  const std::size_t rest = bytes_.size() - offset_;
  if (rest == 0) {
    // The file has no padding. That is normal only if the last record was large enough to use it up.
    return last_record_bytes_ > padding_margin_bytes ? LogEnd::clean : LogEnd::unpadded;
  }
  if (rest < record_prefix_bytes) {
    return LogEnd::cut;  // Even zeros may be a truncated record, because records begin with zeros.
  }
  if (contents <= offset_) {
    return LogEnd::clean;
  }
  if (!framed_payload(bytes_, offset_).empty() || search_records(bytes_, offset_ + 1).has_found) {
    return LogEnd::damaged;
  }
  // If the checksum matches the remaining bytes, the record is complete, and its length or end mark is damaged.
  const std::size_t payload = offset_ + record_prefix_bytes;
  const bool is_complete = contents > payload + transaction_header_bytes &&
                           wire::Reader(bytes_.substr(offset_)).read_long() ==
                               std::int64_t{adler(bytes_.substr(payload, contents - 1 - payload))};
  if (is_complete) {
    return LogEnd::damaged;
  }
  const std::int32_t length = wire::Reader(bytes_.substr(offset_ + sizeof(std::int64_t))).read_int();
  return std::cmp_greater_equal(length, rest - record_prefix_bytes) ? LogEnd::cut : LogEnd::torn;
}

std::int64_t LogFile::last_zxid_ahead() const {
  return search_records(bytes_, offset_).last_zxid;
}

Result<Applied> apply_transaction(const LogRecord& record, DataTree& tree) {
  const TransactionType type{record.type};
  const std::optional<wire::TransactionBody> body =
      wire::decode_transaction_body({.session = record.session, .stamp = record.stamp, .type = type}, record.body);
  if (!body) {
    return failure(ErrorCode::corrupt, fmt::format("transaction 0x{:x} of type {} cannot be decoded",
                                                   static_cast<std::uint64_t>(record.stamp.zxid), record.type));
  }
  for (const wire::TransactionChange& change : body->changes) {
    apply_change(change, record, tree);
  }
  return Applied{.digest = body->digest,
                 .may_change_tree = !body->changes.empty() && type != TransactionType::error &&
                                    type != TransactionType::create_session};
}

}  // namespace quorate::migrate
