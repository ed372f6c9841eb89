#pragma once

// quorate sim --check-history: runs the simulator's linearizability checker on a history from a real cluster.

#include <string>

#include "programs/server/process/exit_codes.hpp"

namespace quorate::cli {

// Checks the history in this file, whose format is described in simulation/sim/history/history.hpp. Returns:
// - `stopped` if the history is linearizable;
// - `unexpected` if it is not, after printing the operations that contradict each other;
// - `not_shown` if the checker gave up;
// - `invalid_config` if the file contains no history.
server::ExitCode check_history(const std::string& path);

}  // namespace quorate::cli
