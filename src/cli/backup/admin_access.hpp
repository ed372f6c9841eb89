#pragma once

// How a command finds the admin ports of a cluster, and logs in there.

#include <optional>
#include <quorate/tls.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "cli/backup/download.hpp"

namespace quorate::cli::backup {

struct AdminAccess {
  std::string admin;    // Comma-separated admin ports, each with an optional http:// or https://.
  std::string servers;  // Comma-separated client ports, which are asked for their admin ports.
  std::optional<std::string> up_directory;
  std::string auth;                 // user:password. Empty: QUORATE_AUTH, or that of `quorate up`.
  zk::TlsOptions tls;               // If enabled, for the client ports and for admin ports without http://.
  std::string up_admin_ports = {};  // Set by with_defaults(): where `quorate up` has told `servers` to listen.
};

// Applies the defaults; `auth` may remain empty. The password of `quorate up` is sent to its own servers only. Errors:
// invalid.
Result<AdminAccess> with_defaults(AdminAccess options);
// Whether `auth` can be sent as user:password.
[[nodiscard]] bool is_usable_login(std::string_view auth);

// The admin ports, or else the client ports, that the options name.
[[nodiscard]] std::vector<std::string> named_servers(const AdminAccess& options);
// The admin port of one of those, in the form of --admin. Errors: refused, not_found (it runs, but is not serving
// and so does not tell), and those of name resolution and TLS.
Result<std::string> admin_port_of(const AdminAccess& options, std::string_view server);
// A request to that port. Its target is the path in `admin`, without a final slash. Errors: invalid, and those of TLS.
Result<Download> plan_download(const AdminAccess& options, std::string_view admin);

}  // namespace quorate::cli::backup
