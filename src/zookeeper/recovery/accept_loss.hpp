#pragma once

#include <string>

#include "replicated_log/storage/damage/repair.hpp"
#include "support/base/result.hpp"
#include "zookeeper/recovery/environment.hpp"
#include "zookeeper/replica/survivor.hpp"

namespace quorate::recovery {

// `quorate repair --accept-loss` lets a member whose log is incomplete go on without the missing entries. It
// only records the decision in a file, so the server may be running. If `act` is false, it only returns the plan.
// Errors: read errors; refused if no loss is recorded, or if going on could leave two clusters.
Result<storage::RepairReport> accept_loss(const Environment& environment, const storage::Paths& paths, bool act);

// The server calls this to carry out an accepted loss. It runs replica::rescue_after_loss(), and carries over the
// access restrictions that the journal in `data_path` records.
Result<void> rescue_after_loss(storage::Disk& disk, const std::string& data_path, replica::Restored restored, Prng prng,
                               const node::NewCluster& cluster, const node::WriteFirstSnapshot& write);

// `quorate repair --withdraw` takes a pending acceptance back. Errors: disk errors; refused if none is pending.
Result<storage::RepairReport> withdraw_acceptance(const Environment& environment, const storage::Paths& paths);

}  // namespace quorate::recovery
