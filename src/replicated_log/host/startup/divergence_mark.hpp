#pragma once

// Decides what happens to a server whose state has diverged. It recovers automatically at most once a day.
// Otherwise the file `diverged` blocks every start until an operator intervenes, even if a supervisor ignores the exit
// code. The file `last-divergence` records the last automatic recovery.

#include <cstdint>
#include <optional>
#include <string>

#include "replicated_log/node/common/node_types.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/result.hpp"

namespace quorate::host {

enum class Remedy : std::uint8_t {
  stop,    // The server refuses to start.
  reload,  // Only the state in memory was wrong, so the next start is an ordinary one.
  resync,  // The next start sets the data aside, once the other servers have a leader.
};

// Chooses the remedy, and records it durably. It fails only with disk errors.
Result<Remedy> mark_diverged(const storage::DataDirectory& directory, const node::Divergence& divergence, WallTime now);

// Returns the reason for the last automatic recovery, if that was less than a day ago.
[[nodiscard]] std::optional<std::string> find_recent_healing(const storage::DataDirectory& directory, WallTime now);

}  // namespace quorate::host
