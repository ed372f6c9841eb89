#pragma once

// Moves a server's data to the folder `damaged`, so that the server can rejoin its cluster with an empty directory
// . Call it through DataDirectory::begin_anew().
//
// Files are renamed, which needs no space and also works for unreadable ones. They are copied only if the folder is on
// another file system, and an unreadable file is then lost.

#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

// Moves the data durably, and makes room for it first. After a crash at any point of the move, the
// directory still counts as damaged. To ensure that, the identity file first records a segment that does not exist, and
// is moved last.
Result<void> move_data_aside(DataDirectory& directory, bool drops_mark, Aside what);

// Returns the first folder `quarantine-<n>` that holds no data directory.
Result<Paths> next_quarantine(const DataDirectory& directory);
// Moves the data in `damaged` to next_quarantine(), where it stays until an operator removes it.
Result<void> quarantine_aside(const DataDirectory& directory);

}  // namespace quorate::storage
