#pragma once

// The command-line flags of ConnectionOptions. They are defined inline because every file that includes CLI11 is slow
// to compile, and the callers include it anyway.

#include <CLI/CLI.hpp>
#include <cstdint>

#include "programs/cli/connect/cluster_target.hpp"
#include "programs/cli/connect/sasl_flags.hpp"
#include "programs/cli/connect/tls_flags.hpp"

namespace quorate::cli {

inline constexpr const char* connection_flag_group = "Connection";

inline void add_milliseconds_flag(CLI::App& command, const char* name, std::int32_t& into, const char* help) {
  constexpr int day_ms = 86'400'000;
  command.add_option(name, into, help)
      ->type_name("MS")
      ->check(CLI::Range(1, day_ms).description(""))
      ->capture_default_str()
      ->group(connection_flag_group);
}

// The flags that name a cluster and log in to it. `options` holds the defaults, and must outlive `command`.
inline void add_cluster_flags(CLI::App& command, ConnectionOptions& options) {
  command
      .add_option("--server,--servers", options.servers,
                  "Comma-separated list of host:port, optionally followed by /chroot. Default: QUORATE_SERVER, or the "
                  "cluster of quorate up in ./data, or 127.0.0.1:2181")
      ->type_name("HOSTS")
      ->group(connection_flag_group);
  command.add_option("--data-dir", options.up_directory, "Use the cluster that quorate up runs in this directory")
      ->type_name("DIR")
      ->group(connection_flag_group);
  command
      .add_option("--auth", options.auth,
                  "Digest credentials; may be repeated. Default: QUORATE_AUTH, which no other user can see")
      ->type_name("USER:PASSWORD")
      ->allow_extra_args(false)
      ->group(connection_flag_group);
  add_milliseconds_flag(command, "--connect-timeout", options.connect_timeout_ms,
                        "How long to wait for a connection and for each reply, in milliseconds");
  add_tls_flags(command, options.tls);
  add_sasl_flags(command, options.sasl);
}

// Adds the flags of a command that opens a session.
inline void add_connection_flags(CLI::App& command, ConnectionOptions& options) {
  add_cluster_flags(command, options);
  add_milliseconds_flag(command, "--session-timeout", options.session_timeout_ms,
                        "Session timeout to request, in milliseconds");
  command
      .add_option("--read-level", options.read_level,
                  "Consistency of reads: session, linearizable or lease. Not supported by Apache ZooKeeper")
      ->type_name("LEVEL")
      ->group(connection_flag_group);
}

inline void add_admin_option(CLI::App& command, ConnectionOptions& options) {
  command
      .add_option("--admin", options.admin,
                  "Admin ports to try, as host:port or https://host:port, comma-separated. Default: those that the "
                  "servers name, or 127.0.0.1:8080 if no server is named")
      ->type_name("URLS")
      ->excludes("--server", "--data-dir")
      ->group(connection_flag_group);
}

// Adds the flags of a command that talks to an admin port.
inline void add_admin_flags(CLI::App& command, ConnectionOptions& options) {
  add_cluster_flags(command, options);
  command.get_option("--connect-timeout")->description("How long to wait for an admin port, in milliseconds");
  add_admin_option(command, options);
}

}  // namespace quorate::cli
