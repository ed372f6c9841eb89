#pragma once

#include <cstddef>
#include <string>

#include "api/reads/call_turns.hpp"
#include "api/reads/read_gate.hpp"

namespace quorate::api {

// Limits on the subtree that one console call may handle.
inline constexpr std::size_t console_znodes_max = 50'000;
inline constexpr std::size_t console_subtree_bytes_max = 16U << 20;  // Counts paths, values and ACLs.

// Answers a call with the dump of a subtree, apart from /zookeeper if `root` is "/". It reads this server's tree in
// slices and with the caller's permissions, so it needs no quorum, and is not a snapshot.
void export_subtree(ReadGate& gate, const ApiCall& call, const std::string& root, const CallTurns::Turn& turn);

}  // namespace quorate::api
