#pragma once

#include <algorithm>
#include <cstdint>

#include "support/base/ids.hpp"
#include "zookeeper/tree/common/types.hpp"

namespace quorate::tree {

// The id of the session that `server` creates with the entry `zxid`. The zxid makes the id unique, so the top byte is
// only a hint of the server. Extended server ids are mapped into 1 to 254, because a top byte of 0 marks a read-only
// session and 255 marks a TTL (protocol 1.6).
[[nodiscard]] constexpr SessionId session_id_at(NodeId server, Zxid zxid) {
  const std::uint64_t top = is_extended(server) ? (raw(server) % short_id_max) + 1 : raw(server);
  const std::uint64_t low = static_cast<std::uint64_t>(raw(zxid)) & ((std::uint64_t{1} << 56U) - 1);
  return SessionId{static_cast<std::int64_t>((top << 56U) | low)};
}

// The zxid since which the client of a session has been there, given that it has just connected at `connected` (H-418).
// An id that ZooKeeper has made holds a time in place of a zxid. That is far higher, so the connection's zxid counts.
[[nodiscard]] constexpr Zxid arrival_of(SessionId session, Zxid connected) {
  constexpr std::int64_t low_bits = (std::int64_t{1} << 56U) - 1;
  return std::min(connected, Zxid{(raw(connected) & ~low_bits) | (raw(session) & low_bits)});
}

// A credential of a session that unrelated HTTP requests use in turn. The history records each of its writes as that of
// a session of its own (W-103).
inline constexpr Identity borrowed_mark{.scheme = "quorate", .id = "borrowed"};

}  // namespace quorate::tree
