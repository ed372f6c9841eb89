#pragma once

// What becomes of a server whose state is wrong. It heals itself once a day at most. Otherwise it stays out
// until somebody has looked, also where a supervisor starts it again whatever its exit code. The file `diverged` keeps
// it from serving, and `last-divergence` remembers the last healing.

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "node/common/node_types.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::host {

enum class Remedy : std::uint8_t {
  stop,    // The next start refuses.
  reload,  // Only the memory was wrong, so the next start is an ordinary one.
  resync,  // The next start sets the data aside, once the other servers have a leader.
};

// Chooses the remedy, and records it durably. Errors: the disk's.
Result<Remedy> mark_diverged(const storage::DataDirectory& directory, const node::Divergence& divergence, WallTime now);

// The reason of the last healing, if that was less than a day ago.
[[nodiscard]] std::optional<std::string> find_recent_healing(const storage::DataDirectory& directory, WallTime now);

}  // namespace quorate::host
