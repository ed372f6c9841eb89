#pragma once

// The directories of `quorate up` on disk, and what it writes into them.

#include <string>

#include "base/result.hpp"
#include "cli/up/layout.hpp"

namespace quorate::cli::up {

FirstServer find_first_server(const std::string& base);

// How many servers quorate up ran in `base` the last time; 0: none yet, though `quorate serve` may have run one there.
int count_servers(const std::string& base);

// Makes the directories, and writes each server's zoo.cfg and myid. Neither replaces what somebody else wrote.
Result<void> write_files(const Layout& layout);

}  // namespace quorate::cli::up
