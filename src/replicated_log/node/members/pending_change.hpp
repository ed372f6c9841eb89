#pragma once

// The rules for aborting a pending membership change. Every application that offers membership changes applies them
// while it executes an entry.

#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/node/state/applied_state.hpp"
#include "support/base/bytes.hpp"

namespace quorate::node {

// The servers that clients will see once joint consensus, if any, has ended.
[[nodiscard]] ServerList final_servers(const raft::Configuration& configuration);

// Whether `current` adds a server that the pending change does not list. Carrying the change out would remove that
// server for good.
[[nodiscard]] bool adds_unlisted_server(const raft::Configuration& former, const raft::Configuration& current,
                                        ByteView pending);

// Whether the refusal that is being applied ends the pending change. The refusal must refer to that change, and must
// have been appended in the same term in which a leader decided it.
[[nodiscard]] bool ends_pending_change(const formats::ChangeRefusal& refusal, const AppliedState& state);

}  // namespace quorate::node
