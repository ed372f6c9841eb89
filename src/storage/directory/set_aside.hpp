#pragma once

// Moves a server's data to the folder `damaged`, so that the server can join its cluster again as an empty one (R-117,
// DataDirectory::begin_anew() is the way to call it.
//
// Files are renamed, which needs no space and also works for unreadable ones. Only between two file systems are they
// copied, and an unreadable file is then lost.

#include "base/result.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::storage {

// Replaces what was set aside earlier, and is durable on return. The identity file first records a segment that does
// not exist, and is moved last. So after a crash the directory still counts as damaged, whichever files have been
// moved.
Result<void> move_data_aside(DataDirectory& directory);

}  // namespace quorate::storage
