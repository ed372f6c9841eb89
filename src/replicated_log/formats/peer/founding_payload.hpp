#pragma once

// The payloads of frames on the bootstrap lane (docs/internals/founding.md), which also connects servers that are not
// in a cluster yet. docs/internals/formats/peer.md specifies the format.

#include <optional>
#include <string>

#include "replicated_log/formats/peer/peer_frame.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

// Appends a whole frame.
void encode_founding_message(std::string& out, const paxos::FoundingMessage& message, FrameCounter& counter);

// Errors: corrupt for malformed bytes or invalid values; unsupported for a cluster description from a newer version.
// The connection is closed after an error (S-301).
Result<paxos::FoundingMessage> decode_founding_message(const Frame& frame);

// The restore state is part of both paxos::Answer and the bootstrap record. Decoding returns nothing if the bytes are
// malformed.
void encode_restore_state(std::string& out, const paxos::RestoreState& state);
[[nodiscard]] std::optional<paxos::RestoreState> decode_restore_state(ByteView bytes);

}  // namespace quorate::formats
