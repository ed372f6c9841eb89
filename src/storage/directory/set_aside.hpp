#pragma once

// Moves a server's data to the folder `damaged`, so that the server can rejoin its cluster with an empty directory
// . Call it through DataDirectory::begin_anew().
//
// Files are renamed, which needs no space and also works for unreadable ones. They are copied only if the folder is on
// another file system, and an unreadable file is then lost.

#include "base/result.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::storage {

// Moves the data durably, and replaces any data that was set aside earlier. After a crash at any point of the move, the
// directory still counts as damaged. To ensure that, the identity file first records a segment that does not exist, and
// is moved last.
Result<void> move_data_aside(DataDirectory& directory, bool drops_mark);

}  // namespace quorate::storage
