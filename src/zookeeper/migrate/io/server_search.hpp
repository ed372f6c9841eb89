#pragma once

// Finds the ZooKeeper process that writes to the sealer's configured directories (M-310). It is not enough to find the
// process that listens on ZooKeeper's port, because that may be a container engine's proxy.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "support/base/result.hpp"
#include "zookeeper/migrate/io/process.hpp"

namespace quorate::migrate {

struct ServerDirectories {
  std::string data = {};  // `data` is dataDir, and `log` is dataLogDir.
  std::string log = {};
};

struct WantedServer {
  ServerDirectories directories;
  std::uint16_t election_port = 0;
  // Reads dataDir and dataLogDir from the configuration file `path`. Returns empty strings if it is not such a file.
  std::function<ServerDirectories(const std::string& path)> directories_in = {};
};

enum class Evidence : std::uint8_t {
  none,
  // The process is a JVM whose configuration file has the wanted dataDir and dataLogDir. This weaker evidence is needed
  // because ZooKeeper opens no log before its first write.
  configuration,
  open_log,
};
// Returns the evidence that `process` is the wanted ZooKeeper server. A process that does not listen on the election
// port gives Evidence::none. Errors: refused if it uses only one of the wanted dataDir and dataLogDir.
Result<Evidence> evidence_of(const Process& process, const WantedServer& wanted);
// Returns the matching process, or nothing if no visible process matches. Errors: those of evidence_of(); refused if
// several match; io.
Result<std::optional<Process>> find_server(const WantedServer& wanted);

// Returns whether any process on this machine, visible or not, has one of the newest logs open for writing. Returns
// nothing if the file system or our permissions do not allow the check.
[[nodiscard]] std::optional<bool> has_log_writer(const std::string& log_directory);

}  // namespace quorate::migrate
