#pragma once

// Why a server refuses or ignores a message. The core's replies carry no reason, so the lab derives it from the
// server's state just before the message arrives.

#include <string>

#include "replicated_log/raft/core.hpp"
#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::raft_lab {

// Returns why the receiver would refuse the message, such as "it has voted for 3". The text is empty if the message is
// neither a vote request nor an append, or if the receiver's term, vote and log give no reason to refuse it.
[[nodiscard]] std::string reason_to_refuse(const raft::Core& core, Id from, const raft::Message& message);
[[nodiscard]] bool is_refusal(const raft::Message& message);

}  // namespace quorate::lab::raft_lab
