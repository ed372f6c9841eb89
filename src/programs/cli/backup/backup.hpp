#pragma once

// `quorate backup`: downloads a snapshot from a running server's admin port and verifies it.

#include <string>

#include "programs/cli/connect/cluster_target.hpp"
#include "support/base/result.hpp"

namespace quorate::cli::backup {

struct BackupOptions {
  ConnectionOptions connection;  // One of the logins must be the super user's.
  std::string file;
  std::string history{};  // The file for the history, or empty.
  std::string upload{};   // A shell command, or empty.
};

// Returns one line that describes the backup. A file is replaced only by a complete one of the same cluster. Errors:
// invalid (the options), corrupt and unsupported (the snapshot), refused (no server delivered), and those of the disk.
Result<std::string> take_backup(const BackupOptions& options);

}  // namespace quorate::cli::backup
