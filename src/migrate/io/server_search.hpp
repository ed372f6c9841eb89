#pragma once

// Finds the ZooKeeper process that writes to the sealer's configured directories (M-310). Listening on the right port
// is not enough evidence, because that may be a container engine's proxy.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "migrate/io/process.hpp"

namespace quorate::migrate {

struct ServerDirectories {
  std::string data = {};  // `data` is dataDir, and `log` is dataLogDir.
  std::string log = {};
};

struct WantedServer {
  ServerDirectories directories;
  std::uint16_t election_port = 0;
  // Returns the directories that a configuration file names, or empty strings if `path` is not a configuration file.
  std::function<ServerDirectories(const std::string& path)> directories_in = {};
};

enum class Evidence : std::uint8_t {
  none,
  configuration,  // A JVM whose configuration names both directories. ZooKeeper has no open log before its first write.
  open_log,
};
// Returns Evidence::none unless the process also listens on the election port. Errors: refused if it uses only one of
// the two directories.
Result<Evidence> evidence_of(const Process& process, const WantedServer& wanted);
// Returns the matching process, or nothing if no visible process matches. Errors: those of evidence_of(); refused if
// several match; io.
Result<std::optional<Process>> find_server(const WantedServer& wanted);

// Returns whether any process on this machine, visible or not, has one of the newest logs open for writing. Returns
// nothing if the file system or our permissions do not allow the check.
[[nodiscard]] std::optional<bool> has_log_writer(const std::string& log_directory);

}  // namespace quorate::migrate
