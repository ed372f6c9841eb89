#pragma once

// Opens a data directory by following the start table (storage/recovery/decide.hpp). The server, the library and the
// simulator run this code, each with its own StartEnvironment.
//
// A start never hides damage that may have cost acknowledged writes, and it writes nothing before
// it knows that this version may continue the data.

#include <cstdint>

#include "host/startup/opened_data.hpp"
#include "host/startup/start_options.hpp"
#include "node/common/node_types.hpp"

namespace quorate::host {

// Opens or creates the directory, reads snapshot and log back, and continues the log. A member of a cluster whose data
// is damaged goes on with what is intact, and leaves the rest to the core's repair. If it cannot, or has
// diverged, it sets its data aside and begins anew, provided that the others have a leader.
[[nodiscard]] Started<OpenedData> open_data(const StartOptions& options, storage::Disk& disk,
                                            StartEnvironment& environment);

// In a cluster the time counts the starts: a data directory that was put in the place of a newer one (a machine's image
// from yesterday) must not use a counter again with which it has written before.
[[nodiscard]] std::uint64_t clock_for_starts(const ClusterOptions& cluster, WallTime now);
// What a node of `cluster` goes on with. Takes the log out of `recovery`.
[[nodiscard]] node::StoredLog stored_log(const storage::DataDirectory& directory, const paxos::Cluster& cluster,
                                         storage::Recovery& recovery);

}  // namespace quorate::host
