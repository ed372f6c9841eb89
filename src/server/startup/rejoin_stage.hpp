#pragma once

// What a member of a cluster does whose log or snapshots are damaged: it takes part in nothing, and asks the
// others whether they go on without it. If they do, they hold all that was acknowledged: this server may begin anew and
// be filled by them.

#include <vector>

#include "net/listener.hpp"
#include "server/config/config.hpp"
#include "server/process/signals.hpp"
#include "server/startup/doorkeeper.hpp"
#include "server/startup/start.hpp"
#include "storage/data_directory.hpp"

namespace quorate::server {

// True: the others have followed a leader for several election timeouts, while this server said nothing that could help
// a quorum. False: they did not within a patience of at least half a minute, in which others may still be starting.
// `listeners`, of the peers' port, are used meanwhile and given back. A stop that is asked for ends it: a failure with
// ExitCode::stopped.
Started<bool> await_others(const Config& config, const storage::Identity& identity,
                           std::vector<net::Listener>& listeners, Signals* signals, Doorkeeper* door);

}  // namespace quorate::server
