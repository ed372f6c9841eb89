#pragma once

// The frame that carries ListedServers. docs/internals/formats/peer.md has the bytes.

#include <string>

#include "replicated_log/formats/peer/listed_servers.hpp"
#include "replicated_log/formats/peer/peer_frame.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

// Appends a whole frame. listed.ids must not be empty.
void encode_listed_servers(std::string& out, const ListedServers& listed, FrameCounter& counter);

// Errors: corrupt, if the payload does not decode or the ids are missing or out of order.
Result<ListedServers> decode_listed_servers(const Frame& frame);

}  // namespace quorate::formats
