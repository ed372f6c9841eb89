#pragma once

// Changes a data directory as a plan says. The order of the writes makes a start safe against crashes: after a crash at
// any point, the next start finds the same entries and the same loss.
//
// If an action has to wait for other servers, the caller does that first. These functions fail only with disk errors.

#include <cstdint>
#include <memory>

#include "replicated_log/storage/opening/decide.hpp"
#include "replicated_log/storage/opening/inspect.hpp"

namespace quorate::storage {

// Carries out `create`, `set_aside`, `resync` and `settle_copy`. Afterwards the directory is empty, and has the
// identity `fresh`.
Result<void> give_new_identity(DataDirectory& directory, const Plan& plan, const Identity& fresh);

// Makes a start's first writes: it removes leftover files, and raises the start counter. A second call does
// nothing. See DataDirectory::begin_start() for `clock`.
Result<void> begin_writing(DataDirectory& directory, const Inspection& inspection, std::uint64_t clock);

// Carries out the actions that open the log. Call begin_writing() first. Afterwards `inspection.recovery` holds the
// state that the Raft core starts from, including which entries may be missing.
Result<std::unique_ptr<Wal>> open_log(DataDirectory& directory, const Plan& plan, Inspection& inspection,
                                      const WalConfig& config);

}  // namespace quorate::storage
