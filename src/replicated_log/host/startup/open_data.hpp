#pragma once

// Opens a data directory by following the start table (replicated_log/storage/opening/decide.hpp). The server, the
// library and the simulator run this code, each with its own StartEnvironment.
//
// A start never hides damage that may have destroyed acknowledged writes. It writes nothing until it
// knows that this version supports the data's format.

#include <cstdint>

#include "replicated_log/host/startup/opened_data.hpp"
#include "replicated_log/host/startup/start_options.hpp"
#include "replicated_log/node/common/node_types.hpp"

namespace quorate::host {

// Opens or creates the directory, loads the snapshot and the log, and opens the log for writing. A cluster member with
// damaged data keeps the intact part, and the Raft core fetches the rest. If that is impossible, or the member
// has diverged, it sets its data aside and starts empty, provided that the other servers have a leader.
[[nodiscard]] Started<OpenedData> open_data(const StartOptions& options, storage::Disk& disk,
                                            StartEnvironment& environment);

// Returns the lower bound for the start counter: the wall time in a cluster, and 0 for a standalone server. This keeps
// a directory that was rolled back, for example to yesterday's machine image, from reusing a counter.
[[nodiscard]] std::uint64_t clock_for_starts(const ClusterOptions& cluster, WallTime now);
// Returns the stored state from which a node of `cluster` starts. It moves the log out of `recovery`.
[[nodiscard]] node::StoredLog stored_log(const storage::DataDirectory& directory, const paxos::Cluster& cluster,
                                         storage::Recovery& recovery);

}  // namespace quorate::host
