#pragma once

// The command-line flags of ConnectionOptions. They are defined inline because every file that includes CLI11 is slow
// to compile, and the callers include it anyway.

#include <CLI/CLI.hpp>

#include "cli/connect/connection.hpp"
#include "cli/connect/sasl_flags.hpp"
#include "cli/connect/tls_flags.hpp"

namespace quorate::cli {

// `options` must outlive `command`.
inline void add_connection_flags(CLI::App& command, ConnectionOptions& options) {
  constexpr const char* group = "Connection";
  constexpr int day_ms = 86'400'000;
  command
      .add_option("--server,--servers", options.servers,
                  "Comma-separated list of host:port, optionally followed by /chroot. Default: QUORATE_SERVER, or the "
                  "cluster of quorate up in ./data, or 127.0.0.1:2181")
      ->type_name("HOSTS")
      ->group(group);
  command
      .add_option("--auth", options.auth,
                  "Digest credentials; may be repeated. Prefer QUORATE_AUTH, because other users can see command lines")
      ->type_name("USER:PASSWORD")
      ->allow_extra_args(false)
      ->group(group);
  command.add_option("--session-timeout", options.session_timeout_ms, "Session timeout to request, in milliseconds")
      ->type_name("MS")
      ->check(CLI::Range(1, day_ms).description(""))
      ->capture_default_str()
      ->group(group);
  command
      .add_option("--connect-timeout", options.connect_timeout_ms,
                  "How long to wait for a session and for each reply, in milliseconds")
      ->type_name("MS")
      ->check(CLI::Range(1, day_ms).description(""))
      ->capture_default_str()
      ->group(group);
  command
      .add_option("--read-level", options.read_level,
                  "Consistency of reads: session, linearizable or lease. Not supported by Apache ZooKeeper")
      ->type_name("LEVEL")
      ->group(group);
  add_tls_flags(command, options.tls);
  add_sasl_flags(command, options.sasl);
}

}  // namespace quorate::cli
