#pragma once

// Changes a data directory as a plan says. The order of the writes makes a start safe against crashes: after a crash at
// any point, the next start finds the same entries and the same loss.
//
// The caller does the waiting for other servers that an action needs. All errors are those of the disk.

#include <cstdint>
#include <memory>

#include "storage/recovery/decide.hpp"
#include "storage/recovery/inspect.hpp"

namespace quorate::storage {

// Carries out `create`, `set_aside` and `resync`. Afterwards the directory is empty, and has the identity `fresh`.
Result<void> give_new_identity(DataDirectory& directory, const Plan& plan, const Identity& fresh);

// Makes the first writes of a start that goes on: it removes leftovers, and raises the start counter. A second
// call does nothing. See DataDirectory::begin_start() for `clock`.
Result<void> begin_writing(DataDirectory& directory, const Inspection& inspection, std::uint64_t clock);

// Carries out the actions that open the log, after begin_writing(). Afterwards `inspection.recovery` holds what the
// Raft core starts from, including its doubt and its loss.
Result<std::unique_ptr<Wal>> open_log(DataDirectory& directory, const Plan& plan, Inspection& inspection,
                                      const WalConfig& config);

}  // namespace quorate::storage
