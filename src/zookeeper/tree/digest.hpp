#pragma once

// The state's digest (I-301) is the sum, modulo 2^64, of the terms below. A change therefore updates only the terms
// that it touches, in any order. Terms hash only content, never slots, ACL ids or other values that differ between
// replicas.

#include <cstdint>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/tree/store/session_table.hpp"

namespace quorate::tree {

// Returns the key (the keyed path hash) of the root. All other keys are derived from it.
[[nodiscard]] std::uint64_t root_key(std::uint64_t hash_secret);
// Key of the child `name` of the znode whose key is `parent_key`.
[[nodiscard]] std::uint64_t child_key(std::uint64_t parent_key, std::string_view name);

// The fields of a znode that stat_term() hashes.
struct DigestStat {
  std::uint64_t key = 0;
  Zxid czxid{};
  Zxid mzxid{};
  Zxid pzxid{};
  WallTime ctime{};
  WallTime mtime{};
  std::int32_t version = 0;
  std::int32_t aversion = 0;
  std::int64_t create_counter = 0;
  std::int64_t owner = 0;
  std::uint64_t acl_hash = 0;
};
[[nodiscard]] std::uint64_t stat_term(const DigestStat& stat);
[[nodiscard]] std::uint64_t data_term(std::uint64_t key, ByteView data);
[[nodiscard]] std::uint64_t session_term(const Session& session);
[[nodiscard]] std::uint64_t clock_term(Zxid zxid, WallTime time, const Switches& switches);

}  // namespace quorate::tree
