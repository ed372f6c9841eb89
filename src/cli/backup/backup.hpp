#pragma once

// `quorate backup`: downloads a snapshot from a running server's admin port and verifies it.

#include <optional>
#include <quorate/tls.hpp>
#include <string>

#include "base/result.hpp"

namespace quorate::cli::backup {

struct BackupOptions {
  std::string file;
  std::string admin;    // Comma-separated admin ports, each with an optional http:// or https://.
  std::string servers;  // Comma-separated client ports, which are asked for their admin ports.
  std::optional<std::string> up_directory;
  std::string auth;    // user:password of the super user. Empty: QUORATE_AUTH, or that of `quorate up`.
  zk::TlsOptions tls;  // If enabled, for the client ports and for admin ports without http://.
};

// Returns one line that describes the backup. After an error an existing file of that name is unchanged. Errors:
// invalid (the options), corrupt and unsupported (the snapshot), refused (no server delivered), and those of the disk.
Result<std::string> take_backup(const BackupOptions& options);

}  // namespace quorate::cli::backup
