#pragma once

// The process's exit codes. docs/exit-codes.md lists them by command, and a test checks that page. Codes up to 14 match
// ZooKeeper's where possible (operations 1.2). Codes from 20 on are Quorate's own.

namespace quorate::server {

enum class ExitCode : int {
  stopped = 0,         // The server was asked to stop.
  unexpected = 1,      // Anything without a code of its own.
  invalid_config = 2,  // The configuration or the arguments are invalid.
  data_directory = 3,  // The directory is missing, unwritable, another server's, or in use.
  cannot_listen = 20,  // The client port is in use, or its address is not local.
  damaged_data = 21,   // Startup found damage that may have lost acknowledged writes.
  disk_failed = 22,    // A write or sync of the log failed.
  newer_format = 23,   // The data directory was written by a newer version.
  // No invariant was violated, but a history was too complex to check (I-503) or a goal was missed (I-505).
  not_shown = 24,
  diverged = 25,  // This server's state differs from its cluster's. An operator must investigate.
};

}  // namespace quorate::server
