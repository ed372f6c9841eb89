#pragma once

// Which cluster a client command talks to, and as whom.

#include <cstdint>
#include <quorate/client.hpp>
#include <string>
#include <vector>

#include "cli/connect/sasl_arguments.hpp"

namespace quorate::cli {

// The options that all client commands share. flags.hpp puts them on the command line.
struct ConnectionOptions {
  std::string servers{};            // Empty: QUORATE_SERVER, else the `quorate up` of ./data, else 127.0.0.1:2181.
  std::vector<std::string> auth{};  // Each "user:password" or "digest:user:password". Empty: QUORATE_AUTH.
  std::int32_t session_timeout_ms = 10'000;
  std::int32_t connect_timeout_ms = 10'000;  // Also the timeout of each request.
  std::string read_level{};                  // "session", "linearizable" or "lease". Empty: the server's default.
  zk::TlsOptions tls{};
  SaslArguments sasl{};

  // "host:port,host:port/chroot", with the defaults applied.
  [[nodiscard]] std::string server_list() const;
  // The chroot of server_list(); empty if there is none.
  [[nodiscard]] std::string chroot() const;
  // The library's options. The client connects only to the servers that were named. Errors: bad_arguments.
  [[nodiscard]] zk::Result<zk::Options> client_options() const;
  // Opens a session. Errors: those of client_options() and of zk::Client::connect().
  [[nodiscard]] zk::Result<zk::Client> connect(bool renew_session = false) const;
};

}  // namespace quorate::cli
