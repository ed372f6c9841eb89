#pragma once

// The settings of the HTTP ports: admin.* and metricsProvider.* (operations 1.8).

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "programs/server/config/tls_config.hpp"

namespace quorate::server {

class GivenValues;
struct Finding;

// Whether other machines may reach a port on `host`. No name is looked up, so every name but localhost counts.
[[nodiscard]] bool is_beyond_loopback(const std::string& host);

struct HttpPortConfig {
  enum class Security : std::uint8_t { plaintext, tls, both };
  std::string setting;  // The name of the setting that gives the port number, for messages.
  std::string host;     // Empty for all interfaces.
  std::uint16_t port = 0;
  Security security = Security::plaintext;
  bool has_commands = false;  // If false, the port serves only the metrics and the probes.
  bool is_configured = true;  // False if the number is only a default, so the port may belong to another program.
};

struct AdminConfig {
  std::vector<HttpPortConfig> ports;
  std::optional<TlsConfig> tls;            // From ssl.quorum.*; set if a port needs it.
  std::optional<TlsConfig> metrics_tls;    // From metricsProvider.ssl.*; the metrics port prefers it to `tls`.
  std::string command_path = "/commands";  // Without a slash at its end.
  std::int64_t idle_ms = 30'000;
  std::string x509_super_user;  // The subject of the super user's certificate, or empty.
  bool is_snapshot_enabled = true;
  bool has_console = true;
  bool allows_anonymous_reads = false;  // Also for callers that are not local.
  // Names that the console accepts in the Host header, besides the server's own.
  std::vector<std::string> console_hosts;
  std::string cluster_name;
  std::string cluster_color;                                         // "#rrggbb", or empty.
  std::int64_t rate_limit_ms = 0;                                    // The minimum time between two snapshot commands.
  std::vector<std::pair<std::string, std::string>> shared_settings;  // See shared_settings.hpp; not a setting.
};

// Builds the configuration from `values`, without opening any file. Adds an error to `findings` if a setting requires
// TLS and the other settings do not provide it.
AdminConfig read_admin_config(const GivenValues& values, std::vector<Finding>& findings);

}  // namespace quorate::server
