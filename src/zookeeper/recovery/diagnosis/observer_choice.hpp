#pragma once

// Finds out whether the voters' disks have gone back in time beside an observer that still has their writes.

#include <optional>
#include <vector>

#include "zookeeper/recovery/sources.hpp"

namespace quorate::recovery {

// Whether the log of `voter` ends before an entry that `observer` knows to be committed. Both must share one history.
[[nodiscard]] bool lacks_commit_of(const ServerReport& voter, const ServerReport& observer);

// Returns a committed entry that a server has heard of, and that no voter among `servers` has.
[[nodiscard]] std::optional<formats::HeardCommit> find_missing_commit(const ServerReports& reports,
                                                                      const std::vector<NodeId>& servers);

// If the voters of `side` could elect a leader, but all of them lack entries that observers have committed, returns
// those observers and the voters as two sides, in that order. Otherwise the result is empty.
[[nodiscard]] std::vector<Side> split_at_observers(const ServerReports& reports, const Side& side);

}  // namespace quorate::recovery
