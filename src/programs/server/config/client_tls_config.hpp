#pragma once

// TLS for clients: the secure port, port unification, and the ssl.* keys (operations 9.1, 9.3).

#include <cstddef>
#include <cstdint>
#include <string>

#include "programs/server/config/config.hpp"
#include "programs/server/config/tls_config.hpp"

namespace quorate::server {

struct ClientTlsConfig {
  TlsConfig tls;
  std::uint16_t port = 0;   // secureClientPort, or 0 if there is none.
  std::string listen_host;  // Empty for all interfaces.
  bool is_unified = false;  // The plaintext port takes TLS too.
  std::string super_user;   // The subject of the super user's certificate, or empty.
  std::size_t handshakes_max = 4096;
};

// Sets Config::client_tls and Config::has_plain_port. `from_file` is true if there is a configuration file.
void read_client_tls(const GivenValues& values, bool from_file, ConfigReading& reading);

}  // namespace quorate::server
