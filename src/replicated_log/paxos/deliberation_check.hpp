#pragma once

// Rejects the Paxos messages of a bootstrap that no correct server would send, because Decree trusts its input (S-301).

#include "replicated_log/paxos/cluster.hpp"
#include "replicated_log/paxos/decree.hpp"
#include "support/base/ids.hpp"

namespace quorate::paxos {

// Returns whether the sender proposes only in its own name, and each value is a cluster of the `enrolled` servers.
[[nodiscard]] bool is_sound_deliberation(NodeId from, const Message& message, const Seats& enrolled);

}  // namespace quorate::paxos
