#include "zookeeper/wire/migration/transaction.hpp"

#include <algorithm>

#include "support/base/limits.hpp"
#include "zookeeper/tree/state.hpp"
#include "zookeeper/wire/migration/tree_digest.hpp"

namespace quorate::wire {
namespace {

constexpr std::size_t transaction_digest_bytes = 12;

std::vector<tree::AclEntry> read_acl_list(Reader& reader) {
  std::vector<tree::AclEntry> acl;
  read_stored_acl(reader, acl);
  return acl;
}

TransactionChange read_create_txn(TransactionType type, std::int64_t session, Reader& reader) {
  TransactionChange change{.type = TransactionType::create,
                           .path = reader.read_string(),
                           .data = reader.read_buffer(),
                           .acl = read_acl_list(reader)};
  if (type == TransactionType::create || type == TransactionType::create2) {
    change.owner = reader.read_bool() ? session : 0;
    // ZooKeeper before 3.4 did not write the parent's cversion.
    change.number = reader.remaining() == 0 ? -1 : reader.read_int();
    return change;
  }
  change.number = reader.read_int();
  change.owner =
      type == TransactionType::create_container ? tree::container_owner : tree::ttl_owner(reader.read_long());
  return change;
}

// Reads a transaction of any type except multi and closeSession. An unknown type fails the reader.
TransactionChange read_single_txn(TransactionType type, std::int64_t session, Reader& reader) {
  using enum TransactionType;
  switch (type) {
    case create:
    case create2:
    case create_container:
    case create_ttl:
      return read_create_txn(type, session, reader);
    case remove:
    case delete_container:
      return {.type = remove, .path = reader.read_string()};
    case set_data:
    case reconfig:
      return {
          .type = set_data, .path = reader.read_string(), .data = reader.read_buffer(), .number = reader.read_int()};
    case set_acl:
      return {.type = type, .path = reader.read_string(), .acl = read_acl_list(reader), .number = reader.read_int()};
    case check:
      return {.type = type, .path = reader.read_string(), .number = reader.read_int()};
    case error:
    case create_session:
      return {.type = type, .number = reader.read_int()};
    default:
      reader.fail();
      return {.type = error};
  }
}

std::vector<TransactionChange> read_multi_txn(std::int64_t session, Reader& reader) {
  constexpr std::size_t element_bytes_min = 8;
  std::vector<TransactionChange> changes;
  for (std::int32_t left = reader.read_count(element_bytes_min); left > 0 && reader.ok(); --left) {
    const TransactionType type{reader.read_int()};
    Reader element(reader.read_buffer());
    changes.push_back(read_single_txn(type, session, element));
    if (!element.ok()) {
      reader.fail();
    }
  }
  if (std::ranges::find(changes, TransactionType::error, &TransactionChange::type) != changes.end()) {
    changes.clear();
  }
  return changes;
}

// The list of ephemeral paths and the digest after it are both optional. The list counts as present if parsing it
// leaves either nothing or exactly one digest.
std::vector<TransactionChange> read_close_session_txn(Reader& reader) {
  std::vector<TransactionChange> changes;
  Reader attempt = reader;
  for (std::int32_t left = attempt.read_count(sizeof(std::int32_t)); left > 0 && attempt.ok(); --left) {
    changes.push_back({.type = TransactionType::remove, .path = attempt.read_string()});
    if (!changes.back().path.starts_with('/')) {
      attempt.fail();
    }
  }
  if (attempt.ok() && (attempt.remaining() == 0 || attempt.remaining() == transaction_digest_bytes)) {
    reader = attempt;
  } else {
    changes.clear();
  }
  changes.push_back({.type = TransactionType::close_session});
  return changes;
}

}  // namespace

std::optional<TransactionHeader> decode_transaction_header(ByteView transaction) {
  Reader reader(transaction);
  const std::int64_t session = reader.read_long();
  (void)reader.read_int();  // cxid
  const TransactionHeader header{.session = session,
                                 .stamp = {.zxid = reader.read_long(), .time = reader.read_long()},
                                 .type = TransactionType{reader.read_int()}};
  return reader.ok() ? std::optional(header) : std::nullopt;
}

std::optional<TransactionBody> decode_transaction_body(const TransactionHeader& header, ByteView body) {
  Reader reader(body);
  TransactionBody decoded;
  if (header.type == TransactionType::multi) {
    decoded.changes = read_multi_txn(header.session, reader);
  } else if (header.type == TransactionType::close_session) {
    decoded.changes = read_close_session_txn(reader);
  } else {
    decoded.changes.push_back(read_single_txn(header.type, header.session, reader));
  }
  if (!reader.ok() || (reader.remaining() > 0 && reader.remaining() < transaction_digest_bytes)) {
    return std::nullopt;
  }
  if (reader.remaining() == transaction_digest_bytes && reader.read_int() == digest_version) {
    decoded.digest = static_cast<std::uint64_t>(reader.read_long());
  }
  return decoded;
}

void read_stored_acl(Reader& reader, std::vector<tree::AclEntry>& into) {
  constexpr std::size_t entry_bytes_min = 12;
  const std::size_t start = reader.position();
  into.clear();
  for (std::int32_t left = reader.read_count(entry_bytes_min); left > 0 && reader.ok(); --left) {
    const std::int32_t permissions = reader.read_int();
    const std::string_view scheme = reader.read_string();
    into.push_back({.permissions = permissions, .identity = {.scheme = scheme, .id = reader.read_string()}});
    if (reader.position() - start > limits::frame_bytes_ceiling) {
      reader.fail();
    }
  }
}

void write_stored_acl(Writer& writer, tree::AclView acl) {
  writer.write_int(static_cast<std::int32_t>(acl.size()));
  for (const tree::AclEntry& entry : acl) {
    writer.write_int(entry.permissions);
    writer.write_buffer(entry.identity.scheme);
    writer.write_buffer(entry.identity.id);
  }
}

tree::StoredStat read_stored_stat(Reader& reader) {
  return {.czxid = reader.read_long(),
          .mzxid = reader.read_long(),
          .ctime = reader.read_long(),
          .mtime = reader.read_long(),
          .version = reader.read_int(),
          .cversion = reader.read_int(),
          .aversion = reader.read_int(),
          .owner = reader.read_long(),
          .pzxid = reader.read_long()};
}

void write_stored_stat(Writer& writer, const tree::StoredStat& stat) {
  for (const std::int64_t field : {stat.czxid, stat.mzxid, stat.ctime, stat.mtime}) {
    writer.write_long(field);
  }
  for (const std::int32_t field : {stat.version, stat.cversion, stat.aversion}) {
    writer.write_int(field);
  }
  writer.write_long(stat.owner);
  writer.write_long(stat.pzxid);
}

tree::Password derived_password(std::int64_t session) {
  constexpr std::uint64_t multiplier = 0x5DEECE66D;
  constexpr std::uint64_t mask = (std::uint64_t{1} << 48U) - 1;
  std::uint64_t seed = (static_cast<std::uint64_t>(session) ^ 0xB3415C00 ^ multiplier) & mask;
  tree::Password password{};
  for (char* at = password.data(); at != password.data() + password.size();) {
    seed = (seed * multiplier + 0xB) & mask;
    at = put_little(at, static_cast<std::uint32_t>(seed >> 16U));
  }
  return password;
}

}  // namespace quorate::wire
