#pragma once

// The options of the commands that talk to an admin port.

#include <CLI/CLI.hpp>
#include <string>

#include "cli/backup/admin_access.hpp"
#include "cli/connect/tls_flags.hpp"

namespace quorate::cli::backup {

// `access` must outlive the parsing. The two texts are the help of --data-dir, and the beginning of that of --auth.
inline void add_admin_flags(CLI::App& command, AdminAccess& access, const std::string& directory_help,
                            const std::string& auth_help) {
  CLI::Option* admin =
      command
          .add_option("--admin", access.admin,
                      "Admin ports to try, as host:port or https://host:port, comma-separated. Default: those of "
                      "QUORATE_SERVER or of quorate up in ./data, or 127.0.0.1:8080")
          ->type_name("URLS");
  CLI::Option* servers = command
                             .add_option("--server,--servers", access.servers,
                                         "Client ports of servers to ask for their admin ports, comma-separated")
                             ->type_name("HOSTS")
                             ->excludes(admin);
  command.add_option("--data-dir", access.up_directory, directory_help)
      ->type_name("DIR")
      ->excludes(admin)
      ->excludes(servers);
  command
      .add_option("--auth", access.auth, auth_help + ". Prefer QUORATE_AUTH, because other users can see command lines")
      ->type_name("USER:PASSWORD");
  add_tls_flags(command, access.tls);
}

}  // namespace quorate::cli::backup
