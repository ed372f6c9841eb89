#pragma once

// Finds out whether a recovery loses nothing, so that its new cluster need not hold locks back. One host can
// know that only if the data which the command replaces belongs to a server without which there was no quorum.

#include <optional>

#include "replicated_log/formats/peer/server_report.hpp"
#include "zookeeper/recovery/target.hpp"

namespace quorate::recovery {

// Returns the end of the data that `to` replaces, if that has every write which its cluster has acknowledged.
[[nodiscard]] std::optional<formats::DataEnd> read_complete_end(storage::Disk& disk, const TargetOptions& to);

// Whether `kept` ends where the complete data does. If it goes further, that data was outdated and proves nothing.
[[nodiscard]] bool is_complete_data(const formats::DataEnd& kept, const std::optional<formats::DataEnd>& complete);

}  // namespace quorate::recovery
