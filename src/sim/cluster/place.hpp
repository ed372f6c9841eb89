#pragma once

// Where a machine is, as a server line has it (operations 1.5). Nobody looks there: it is what clients read and change.

#include <fmt/format.h>
#include <string>

#include "base/ids.hpp"
#include "raft/configuration.hpp"

namespace quorate::sim {

// With what it is to be: a learner is an observer, unless it is on its way to its vote.
[[nodiscard]] inline std::string place_of(NodeId id, raft::MemberRole role) {
  return fmt::format("s{0}:2888:3888:{1};s{0}:2181", raw(id),
                     role == raft::MemberRole::voter ? "participant" : "observer");
}

}  // namespace quorate::sim
