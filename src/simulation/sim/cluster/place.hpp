#pragma once

// The addresses of the simulated machines, in the format of a `server.N` line (operations 1.5). Each machine has two
// host names, so that a run can move a server from the first to the second.

#include <cstdint>
#include <fmt/format.h>
#include <string>

#include "replicated_log/raft/common/configuration.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

inline constexpr std::uint16_t peer_port = 2888;

[[nodiscard]] inline std::string host_of(NodeId id, bool is_moved) {
  return fmt::format("{}{}", is_moved ? 't' : 's', raw(id));
}

// Returns the address with the role, as in a server line. `role` is the intended role, so pass `voter` for a learner
// that is to be promoted.
[[nodiscard]] inline std::string place_of(NodeId id, raft::MemberRole role, bool is_moved = false) {
  return fmt::format("{0}:{1}:3888:{2};{0}:2181", host_of(id, is_moved), peer_port,
                     role == raft::MemberRole::voter ? "participant" : "observer");
}

}  // namespace quorate::sim
