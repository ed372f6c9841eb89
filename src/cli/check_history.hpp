#pragma once

// quorate sim --check-history: what clients of a real cluster saw, judged by the simulator's checker.

#include <string>

#include "server/process/exit_codes.hpp"

namespace quorate::cli {

// Says whether the history in this file is linearizable (its form: sim/history/history.hpp). `stopped`: it is;
// `unexpected`: it is not, and the operations that contradict each other are printed; `not_shown`: too hard to judge;
// `invalid_config`: there is no history in the file.
server::ExitCode check_history(const std::string& path);

}  // namespace quorate::cli
