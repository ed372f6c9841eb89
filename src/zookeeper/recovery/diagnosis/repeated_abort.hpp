#pragma once

// Reads from the reports which servers keep aborting at one entry, and which have got past it.

#include <optional>

#include "zookeeper/recovery/sources.hpp"

namespace quorate::recovery {

// Returns the latest entry at which a voter keeps aborting.
[[nodiscard]] std::optional<formats::Abort> find_repeated_abort(const ServerReports& reports);
// Whether the server has repeatedly aborted at the entry of `abort`, and has not got past it since.
[[nodiscard]] bool is_stuck_at(const ServerReport& report, const formats::Abort& abort);
// Whether the server is known to have applied the entry that others cannot apply.
[[nodiscard]] bool has_applied(const ServerReport& report, const formats::Abort& abort);
// Returns the log of a stuck server, cut off before the entry of `abort`. At least one server must be stuck.
[[nodiscard]] Source source_before(const ServerReports& reports, const formats::Abort& abort);

}  // namespace quorate::recovery
