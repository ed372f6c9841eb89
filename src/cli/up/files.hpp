#pragma once

// The directories of `quorate up` on disk, and what it writes into them.

#include <string>

#include "base/result.hpp"
#include "cli/up/layout.hpp"

namespace quorate::cli::up {

FirstServer find_first_server(const std::string& base);

// How many servers quorate up ran in `base` the last time; 0: none yet, though `quorate serve` may have run one there.
int count_servers(const std::string& base);

// Sets layout.secret_file, and creates that file in `base` if it is missing. A cluster that has run without a secret
// stays without, because it may have members that were added by hand. Call it before write_files().
Result<void> provide_secret(Layout& layout, const std::string& base);

// Makes the directories, and writes each server's zoo.cfg and myid. Neither replaces what somebody else wrote.
Result<void> write_files(const Layout& layout);

// The same for one server, if either file is missing, as after its disk was replaced. Edits by hand stay otherwise.
Result<void> restore_files(const Layout& layout, const Place& place);

}  // namespace quorate::cli::up
