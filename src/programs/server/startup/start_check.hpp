#pragma once

// The part of `quorate check-config` that checks whether a start would succeed on this machine.

#include <vector>

#include "programs/server/config/config.hpp"
#include "programs/server/process/exit_codes.hpp"

namespace quorate::server {

struct StartCheck {
  ExitCode code = ExitCode::stopped;  // The exit code that `serve` would fail with, or `stopped` if it would start.
  // The error that explains `code`, and any warnings. Permissions and ports give only warnings, because the server may
  // run later or as another user.
  std::vector<Finding> findings;
};

// `config` must be valid. The check changes nothing, looks up no host name, and may run while the server does.
[[nodiscard]] StartCheck check_start(const Config& config);

// Replaces the defaults that depend on this machine's memory and processors with their values.
void resolve_machine_defaults(ConfigReading& reading);

}  // namespace quorate::server
