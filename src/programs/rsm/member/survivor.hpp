#pragma once

// Turns one member's data into the initial state of a new group, in a rescue or after an accepted loss.

#include <filesystem>

#include "programs/rsm/machine/load_job.hpp"
#include "programs/rsm/member/settings.hpp"
#include "replicated_log/node/rescue.hpp"

namespace quorate::rsm {

// See host::StartEnvironment::rescue(). Takes the job out of `state`.
quorate::Result<void> write_first_state(MachineHost& host, StoredState& state, node::StoredLog stored,
                                        const node::NewCluster& cluster, const node::WriteFirstSnapshot& write);

// Implements Member::rescue().
Result<Rescued> rescue_directory(const Settings& settings, const Maker& maker, const std::filesystem::path& to);

}  // namespace quorate::rsm
