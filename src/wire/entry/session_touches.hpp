#pragma once

// The sessions that were active on a follower since its last report. The follower sends them to the leader in a
// formats::ApplicationMessage. docs/internals/formats/peer.md specifies the format.

#include <span>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"

namespace quorate::wire {

[[nodiscard]] Blob encode_session_touches(std::span<const SessionId> sessions);
// Errors: corrupt.
Result<std::vector<SessionId>> decode_session_touches(ByteView bytes);

}  // namespace quorate::wire
