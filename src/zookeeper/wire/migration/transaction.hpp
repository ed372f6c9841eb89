#pragma once

// ZooKeeper's transactions (zookeeper-files.md 4.2), which its logs and its leader's packets hold in the same form.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "support/base/bytes.hpp"
#include "zookeeper/tree/common/stored_stat.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::wire {

[[nodiscard]] constexpr std::uint32_t epoch_of(std::int64_t zxid) {
  return static_cast<std::uint32_t>(static_cast<std::uint64_t>(zxid) >> 32U);
}
// The zxid that a leader has before its first transaction.
[[nodiscard]] constexpr std::int64_t start_of_epoch(std::uint32_t epoch) {
  return static_cast<std::int64_t>(std::uint64_t{epoch} << 32U);
}
// A higher ZooKeeper epoch would leave no zxids for Quorate to continue with.
inline constexpr std::uint32_t last_usable_epoch = INT32_MAX - 2;
// Whether `zxid` may directly follow `previous` (M-105).
[[nodiscard]] constexpr bool is_next_zxid(std::int64_t previous, std::int64_t zxid) {
  return zxid > previous && epoch_of(zxid) <= last_usable_epoch &&
         (zxid - 1 == previous || zxid == start_of_epoch(epoch_of(zxid)) + 1);
}

// When a transaction happened.
struct Stamp {
  std::int64_t zxid = 0;
  std::int64_t time = 0;

  friend bool operator==(const Stamp&, const Stamp&) = default;
};

enum class TransactionType : std::int32_t {
  close_session = -11,
  create_session = -10,
  error = -1,
  create = 1,
  remove = 2,
  set_data = 5,
  set_acl = 7,
  check = 13,
  multi = 14,
  create2 = 15,
  reconfig = 16,
  create_container = 19,
  delete_container = 20,
  create_ttl = 21,
};

struct TransactionHeader {
  static constexpr std::size_t bytes = 32;

  std::int64_t session = 0;
  Stamp stamp;
  TransactionType type{};
};
// Returns nothing if `transaction` is too short. The body follows the header.
[[nodiscard]] std::optional<TransactionHeader> decode_transaction_header(ByteView transaction);

// A whole transaction, or one element of a multi. Variants are reduced to their base type: create2 becomes `create`,
// for example.
struct TransactionChange {
  TransactionType type{};
  std::string_view path = {};
  ByteView data = {};
  std::vector<tree::AclEntry> acl = {};  // ZooKeeper allows everything under an empty list.
  std::int32_t number = 0;               // The parent's cversion, the new version, the timeout or the error code.
  std::int64_t owner = 0;
};

struct TransactionBody {
  std::vector<TransactionChange> changes;  // Empty for a multi that failed.
  std::optional<std::uint64_t> digest;     // ZooKeeper's tree digest after the transaction.
};
// The result points into `body`. Returns nothing if the body is malformed.
[[nodiscard]] std::optional<TransactionBody> decode_transaction_body(const TransactionHeader& header, ByteView body);

// Reads a Jute vector<ACL>. A list that is too large for Quorate fails the reader.
void read_stored_acl(Reader& reader, std::vector<tree::AclEntry>& into);
void write_stored_acl(Writer& writer, tree::AclView acl);
[[nodiscard]] tree::StoredStat read_stored_stat(Reader& reader);
void write_stored_stat(Writer& writer, const tree::StoredStat& stat);

// The password that ZooKeeper derives from a session's id (zookeeper-files.md 5.8).
[[nodiscard]] tree::Password derived_password(std::int64_t session);

}  // namespace quorate::wire
