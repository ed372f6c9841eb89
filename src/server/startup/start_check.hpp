#pragma once

// What `quorate check-config` finds out beyond the configuration itself: whether a start would succeed on this machine.

#include <vector>

#include "server/config/config.hpp"
#include "server/process/exit_codes.hpp"

namespace quorate::server {

struct StartCheck {
  ExitCode code = ExitCode::stopped;  // With which `serve` would exit; stopped if it would start.
  // An error for that exit code, and warnings for what depends on the user or the moment: permissions and ports.
  std::vector<Finding> findings;
};

// For a usable configuration. Changes nothing, looks up no host name, and may run while the server does.
[[nodiscard]] StartCheck check_start(const Config& config);

// Replaces the defaults that depend on this machine's memory and processors with their values.
void resolve_machine_defaults(ConfigReading& reading);

}  // namespace quorate::server
