#pragma once

// ZooKeeper's tree digest (zookeeper-files.md 6): the sum of one term for each znode.

#include <cstdint>
#include <string_view>

#include "support/base/bytes.hpp"
#include "zookeeper/tree/common/stored_stat.hpp"

namespace quorate::wire {

inline constexpr std::int32_t digest_version = 2;

// ZooKeeper hashes a path in its JVM's default charset, which follows the locale before Java 18. A character that the
// charset lacks is hashed as '?'.
enum class Charset : std::uint8_t { utf8, ascii, latin1 };

[[nodiscard]] bool is_ascii_path(std::string_view path);
// The CRC-32 that a znode adds to the digest. The root's path is empty.
[[nodiscard]] std::uint32_t znode_digest(std::string_view path, ByteView data, const tree::StoredStat& stat,
                                         Charset charset = Charset::utf8);

}  // namespace quorate::wire
