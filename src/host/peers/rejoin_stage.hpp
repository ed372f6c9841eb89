#pragma once

// What a member of a cluster does whose log or snapshots are damaged: it takes part in nothing, and asks the
// others whether they go on without it. If they do, they hold all that was acknowledged: this server may begin anew and
// be filled by them.

#include <vector>

#include "host/common/peer_options.hpp"
#include "host/startup/start_failure.hpp"
#include "net/listener.hpp"
#include "storage/data_directory.hpp"

namespace quorate::host {

// True: the others have followed a leader for several election timeouts, while this server said nothing that could help
// a quorum. False: they did not within a patience of at least half a minute, in which others may still be starting.
// `listeners`, of the peers' port, are used meanwhile and given back. A stop that is asked for ends it: a failure with
// StartFailure::Kind::stopped.
Started<bool> await_others(const PeerOptions& options, const storage::Identity& identity,
                           std::vector<net::Listener>& listeners, const WaitHooks& hooks);

}  // namespace quorate::host
