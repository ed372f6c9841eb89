#pragma once

// The frame that carries ListedServers. docs/internals/formats/peer.md has the bytes.

#include <cstdint>
#include <string>

#include "replicated_log/formats/peer/listed_servers.hpp"
#include "replicated_log/formats/peer/peer_frame.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

// The first version of the peer protocol that has this frame. An older server would close the link on it.
inline constexpr std::uint16_t listed_servers_version = 2;
// The first version in which the frame may name the observers.
inline constexpr std::uint16_t listed_observers_version = 7;
// The first version in which the frame may have groups and weights.
inline constexpr std::uint16_t listed_groups_version = 9;

// Appends a whole frame, omitting fields that a peer of `version` cannot read. listed.ids must not be empty.
void encode_listed_servers(std::string& out, const ListedServers& listed, std::uint16_t version, FrameCounter& counter);

// Errors: corrupt, if the payload does not decode or the ids are missing or out of order.
Result<ListedServers> decode_listed_servers(const Frame& frame);

}  // namespace quorate::formats
