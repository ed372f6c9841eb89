#pragma once

// Values of the data model (protocol 1.3, 4, 6).

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/limits.hpp"

namespace quorate::tree {

// A znode's visible state (protocol 4.1). The fields are in wire order.
struct Stat {
  Zxid czxid{};
  Zxid mzxid{};
  WallTime ctime{};
  WallTime mtime{};
  std::int32_t version = 0;
  std::int32_t cversion = 0;
  std::int32_t aversion = 0;
  std::int64_t ephemeral_owner = 0;
  std::int32_t data_length = 0;
  std::int32_t num_children = 0;
  Zxid pzxid{};

  friend bool operator==(const Stat&, const Stat&) = default;
};

namespace permission {
inline constexpr std::int32_t read = 1;
inline constexpr std::int32_t write = 2;
inline constexpr std::int32_t create = 4;
inline constexpr std::int32_t remove = 8;
inline constexpr std::int32_t admin = 16;
inline constexpr std::int32_t all = 31;
}  // namespace permission

// A scheme and an id, used in ACL entries and as a connection's credential. A null string on the wire is a null view.
struct Identity {
  std::string_view scheme;
  std::string_view id;

  friend bool operator==(const Identity&, const Identity&) = default;
};

struct AclEntry {
  std::int32_t permissions = 0;
  Identity identity;

  friend bool operator==(const AclEntry&, const AclEntry&) = default;
};

using AclView = std::span<const AclEntry>;
using CredentialsView = std::span<const Identity>;

// Interned ACL (AclTable). 0 is world:anyone with all permissions.
enum class AclId : std::uint32_t {};

using Password = std::array<char, limits::password_bytes>;

// Settings on which all servers must agree. Each leader writes them into the no-op that starts its term, and snapshots
// store them (design 3).
struct Switches {
  bool skip_acl = false;
  bool enforce_quota = false;
  bool extended_types = false;  // TTL nodes.
  bool reconfig_enabled = false;
  bool leases = false;  // Leader leases. They affect the peer protocol, but no operation's result.
  // Some session ids may begin with 0xff, like TTL markers (see TreeState::is_ephemeral()). Only a migration sets this,
  // and a new term does not change it.
  bool has_ff_sessions = false;
  // Sequence counters go on beyond 31 bits (S-250). A command of its own sets this, and nothing clears it.
  bool has_wide_counters = false;

  friend bool operator==(const Switches&, const Switches&) = default;
};

enum class CreateMode : std::int32_t {
  persistent = 0,
  ephemeral = 1,
  persistent_sequential = 2,
  ephemeral_sequential = 3,
  container = 4,
  persistent_ttl = 5,
  persistent_sequential_ttl = 6,
  container_sequential = 7,  // Not a wire value. It means createContainer with a sequential flag (protocol 3.1).
};
constexpr bool is_sequential(CreateMode mode) {
  return mode == CreateMode::persistent_sequential || mode == CreateMode::ephemeral_sequential ||
         mode == CreateMode::persistent_sequential_ttl || mode == CreateMode::container_sequential;
}
constexpr bool is_container(CreateMode mode) {
  return mode == CreateMode::container || mode == CreateMode::container_sequential;
}
constexpr bool is_ephemeral(CreateMode mode) {
  return mode == CreateMode::ephemeral || mode == CreateMode::ephemeral_sequential;
}
constexpr bool has_ttl(CreateMode mode) {
  return mode == CreateMode::persistent_ttl || mode == CreateMode::persistent_sequential_ttl;
}

enum class EventType : std::int32_t {
  created = 1,
  deleted = 2,
  data_changed = 3,
  children_changed = 4,
};

// The write operations, as decoded views (protocol 3). `path` may be a null view.
struct Create {
  std::string_view path;
  ByteView data;
  AclView acl;  // A null list is treated as empty. Both fail with invalid_acl.
  CreateMode mode = CreateMode::persistent;
  std::int64_t ttl = -1;       // Milliseconds; used by TTL modes only.
  bool stat_in_reply = false;  // create2, createContainer, createTTL.
  bool if_absent = false;      // createIfNotExists: an existing znode is no error (KE-303).
  // importZnode: the znode starts with this version, ctime and mtime (U-205).
  const Stat* imported = nullptr;
};
enum class DeleteMode : std::uint8_t {
  plain,
  if_possible,  // tryRemove: succeeds as a no-op if the znode is missing, has another version or has children (KE-306).
  recursive,    // removeRecursive: the whole subtree, whatever its versions (KE-304).
};
struct Delete {
  std::string_view path;
  std::int32_t version = -1;
  DeleteMode mode = DeleteMode::plain;
  std::uint32_t limit = 0;  // The most znodes that a recursive delete may remove, the top one included.
};
struct SetData {
  std::string_view path;
  ByteView data;
  std::int32_t version = -1;
};
struct SetAcl {
  std::string_view path;
  AclView acl;
  std::int32_t version = -1;
  Zxid czxid{-1};  // Unless this is negative, a znode with another czxid counts as missing (U-206).
};
struct RaiseCounter {  // H-506
  // The limit with wide counters. It leaves more numbers than creates can ever use.
  static constexpr std::int64_t wide_max = 1'000'000'000'000'000'000;

  std::string_view path;
  std::int64_t counter = 0;
};
struct Check {
  std::string_view path;
  std::int32_t version = -1;
  bool wants_absent = false;   // checkNotExists: it fails where a plain check succeeds (KE-302).
  const Stat* stat = nullptr;  // checkStat: each field must be -1 or equal to the znode's (KE-305).
};

}  // namespace quorate::tree
