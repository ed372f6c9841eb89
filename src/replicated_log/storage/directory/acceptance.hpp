#pragma once

// `quorate repair --accept-loss` records the operator's decision in a file, which the server looks for. The
// server may be running. These functions fail only with disk errors.

#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

// Records that the operator accepts this loss, but no later one.
Result<void> write_acceptance(const DataDirectory& directory, const StoredLoss& loss, WallTime now);
// Removes any acceptance.
Result<void> withdraw_acceptance(const DataDirectory& directory);
// Removes the acceptance if it is more than an hour old, because the situation that the operator saw may have changed.
// Returns whether it has done so.
Result<bool> lapse_acceptance(const DataDirectory& directory, const StoredLoss& loss, WallTime now);

}  // namespace quorate::storage
