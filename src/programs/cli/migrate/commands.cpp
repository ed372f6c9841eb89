#include "programs/cli/migrate/commands.hpp"

#include <cstdio>
#include <fmt/format.h>

#include "programs/cli/connect/terminal.hpp"
#include "programs/server/process/exit_codes.hpp"

namespace quorate::cli::migration {

void say(const std::string& line) {
  std::fputs((escape_controls(line) + "\n").c_str(), stdout);
  std::fflush(stdout);
}

int fail(std::string_view command, const Error& error) {
  std::fputs(fmt::format("quorate migrate {}: {}\n", command, escape_controls(error.message, Lines::keep)).c_str(),
             stderr);
  return static_cast<int>(error.code == ErrorCode::invalid ? server::ExitCode::invalid_config
                                                           : server::ExitCode::unexpected);
}

}  // namespace quorate::cli::migration
