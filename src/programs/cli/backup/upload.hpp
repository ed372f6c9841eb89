#pragma once

#include <string>

#include "support/base/result.hpp"

namespace quorate::cli::backup {

// Runs the operator's shell command with `file` as $1, and waits for it. The command does not inherit QUORATE_AUTH.
// Errors: refused, unless it exits with 0.
Result<void> upload_file(std::string command, std::string file);

}  // namespace quorate::cli::backup
