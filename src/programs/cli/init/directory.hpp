#pragma once

// Reads and writes a directory of `quorate init`, so that an interrupted command never leaves half of a change.

#include <functional>
#include <string>

#include "programs/cli/init/changes.hpp"
#include "support/base/result.hpp"

namespace quorate::cli::init {

using Change = std::function<Result<std::string>(Cluster&)>;

// Writes what `fill` puts into an empty cluster. Only the owner can access the directory. Fails if it exists.
Result<std::string> create_directory(const std::string& name, const Change& fill);
// The changed files appear together in the folder `.pending`, and move to their places from there. The next call
// finishes that if it was interrupted. The directory is locked meanwhile, as it is by cluster.sh.
Result<std::string> change_directory(const std::string& name, const Change& change);

}  // namespace quorate::cli::init
