#pragma once

// Decides when a cluster starts anew by itself, because directories are under other server numbers. That
// happens when a runbook unpacks one archive on all members, or renumbers the servers. Every server applies these rules
// to the same reports. In any other case the servers wait, and `quorate doctor` decides.

#include "replicated_log/host/common/report_exchange.hpp"

namespace quorate::host {

// Returns the server from whose log the cluster starts anew, or NodeId{} if it must not.
[[nodiscard]] NodeId find_copy_founder(const ServerReports& reports);

// Returns the servers that hold each other's directories, so that moving those back gives each its own again.
// Servers that were renumbered do not count, because their directories are still at the logged addresses.
[[nodiscard]] std::vector<NodeId> find_swapped(const ServerReports& reports);

// Whether the server with the copy `own` may set it aside, because another one starts a cluster that has all its data.
[[nodiscard]] bool is_copy_superseded(const ServerReport& own, const ServerReports& reports);

// Whether the report's directory is that of `voter`, or a copy of it.
[[nodiscard]] bool holds_directory_of(const ServerReport& report, const formats::LoggedVoter& voter);

}  // namespace quorate::host
