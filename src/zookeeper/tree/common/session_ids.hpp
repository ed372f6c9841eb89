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

// Returns the zxid that created the session, which its id holds (H-418). `connected` is the zxid at which the client
// has connected. An id from ZooKeeper holds a time instead, which is far higher, so the result is then `connected`.
[[nodiscard]] constexpr Zxid arrival_of(SessionId session, Zxid connected) {
  constexpr std::int64_t low_bits = (std::int64_t{1} << 56U) - 1;
  return std::min(connected, Zxid{(raw(connected) & ~low_bits) | (raw(session) & low_bits)});
}

// A credential of a session that unrelated HTTP requests use in turn. The history records each of its writes as that of
// a session of its own (W-103).
inline constexpr Identity borrowed_mark{.scheme = "quorate", .id = "borrowed"};

}  // namespace quorate::tree
