#pragma once

// Keeps the row of a running member up to date.

#include "host/common/row_exchange.hpp"
#include "host/disk/storage_service.hpp"
#include "node/node.hpp"

namespace quorate::host {

// Returns `row`, which the start has read from the directory, with the member's present state and log.
[[nodiscard]] ServerRow updated_row(ServerRow row, const node::Node& node, StorageService& storage, bool is_led);

}  // namespace quorate::host
