#pragma once

// Keeps the report of a running member up to date.

#include "replicated_log/host/common/report_exchange.hpp"
#include "replicated_log/host/disk/storage_service.hpp"
#include "replicated_log/node/node.hpp"

namespace quorate::host {

// Returns `report`, which the start has read from the directory, with the member's present state and log.
[[nodiscard]] ServerReport updated_report(ServerReport report, const node::Node& node, StorageService& storage,
                                          bool is_led);

// A server that is a quorum by itself may bootstrap while the others are silent. If this one has done so,
// returns a voter that has never joined it and holds other data. Otherwise it returns 0. Call it only on an initial
// member of the cluster, because no other server can tell whether the cluster has started from restored data.
[[nodiscard]] NodeId find_bypassed_data(const raft::Core& core, const ReportExchange& exchange);

}  // namespace quorate::host
