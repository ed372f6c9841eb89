#pragma once

// The `type` and `fields` of a message in a trace (docs/internals/formats/trace.md).

#include <string>
#include <string_view>
#include <vector>

#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/raft/common/messages.hpp"

namespace quorate::sim {

// Returns the message types that the lab offers for Raft. The repair messages and "flushed" are not included.
[[nodiscard]] std::vector<std::string_view> raft_message_types();
[[nodiscard]] std::string_view raft_message_type(const raft::Message& message);
[[nodiscard]] std::string_view peer_message_type(const formats::PeerMessage& message);
// Returns the message's fields as JSON, without the enclosing braces.
[[nodiscard]] std::string peer_message_fields(const formats::PeerMessage& message);

}  // namespace quorate::sim
