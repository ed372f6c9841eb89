#pragma once

#include <cstddef>

#include "zookeeper/http_api/reads/call_turns.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"

namespace quorate::http_api {

// Limits on the subtree that one console call may handle.
inline constexpr std::size_t console_znodes_max = 50'000;
inline constexpr std::size_t console_subtree_bytes_max = 16U << 20;  // Counts paths, values and ACLs.

// Answers a call, in its turn, with the dump of its path, apart from /zookeeper if that is "/". It reads this server's
// tree in slices and with the caller's permissions, so it needs no quorum, and is not a snapshot.
void export_subtree(ReadGate& gate, CallTurns& turns, const ApiCall& call);

}  // namespace quorate::http_api
