#pragma once

// The directories of `quorate up` on disk, and what it writes into them.

#include <string>

#include "programs/cli/up/layout.hpp"
#include "support/base/result.hpp"

namespace quorate::cli::up {

FirstServer find_first_server(const std::string& base);

// Returns how many servers quorate up last ran in `base`, or 0 if it never ran there. `quorate serve` does not count.
int count_servers(const std::string& base);

// Sets layout.secret_file, and creates that file in `base` if it is missing. A cluster that has already run without a
// secret gets none, because that would lock out members that were added by hand. Call this before write_files().
Result<void> provide_secret(Layout& layout, const std::string& base);

// Creates the directories, and writes each server's zoo.cfg and myid. Fails rather than overwrite a zoo.cfg that
// quorate up did not write, or a myid with another id.
Result<void> write_files(const Layout& layout);

// Rewrites one server's zoo.cfg and myid if either is missing, as after a disk replacement. Otherwise manual edits are
// kept.
Result<void> restore_files(const Layout& layout, const Place& place);

}  // namespace quorate::cli::up
