#pragma once

// The file `member-levels` keeps the feature level, the pin and the directory that each member has last reported to
// this server (R-121, R-146, docs/internals/formats/data-directory.md). No start depends on it: without it, a server
// only does not know the pins of absent members.

#include <cstdint>
#include <span>
#include <vector>

#include "replicated_log/node/common/reported_level.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"

namespace quorate::host {

// Replaces the file. After a failure it removes the old one, which might hide a member's new pin from the next start.
Result<void> write_member_levels(const storage::DataDirectory& directory, std::span<const node::ReportedLevel> reports);

// Call this before a start opens the log. It returns the stored reports, and stores them again in the name of this
// start. It returns none if the file is missing, damaged or another incarnation's. The same holds if `last_run`, the
// latest start that has opened the log, did not keep the file, because an older release may have heard newer reports.
[[nodiscard]] std::vector<node::ReportedLevel> renew_member_levels(const storage::DataDirectory& directory,
                                                                   std::uint64_t last_run);

}  // namespace quorate::host
