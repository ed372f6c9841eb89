#pragma once

// The command-line flags of SaslArguments. They are defined inline, because a separate source file that includes CLI11
// would be slow to compile.

#include <CLI/CLI.hpp>
#include <string>

#include "programs/cli/connect/sasl_arguments.hpp"

namespace quorate::cli {

inline constexpr const char* sasl_flag_group = "SASL";

// `sasl` must outlive `command`.
inline void add_sasl_flags(CLI::App& command, SaslArguments& sasl) {
  constexpr const char* group = sasl_flag_group;
  const auto add = [&](const char* flag, const char* type, std::string& into, const char* help) {
    return command.add_option(flag, into, help)->type_name(type)->group(group);
  };
  add("--sasl-user", "NAME", sasl.user, "Log in with DIGEST-MD5 as this user. Default: QUORATE_SASL_USER");
  add("--sasl-password-file", "FILE", sasl.password_file,
      "File whose first line is the user's password. Default: the password in QUORATE_SASL_PASSWORD");
  add("--jaas", "FILE", sasl.jaas, "Log in as the Client section of this JAAS file says. Default: QUORATE_JAAS");
  command.add_flag("--kerberos", sasl.kerberos, "Log in with the Kerberos ticket from kinit; also QUORATE_KERBEROS=1")
      ->group(group);
  add("--keytab", "FILE", sasl.keytab, "Log in with Kerberos and this keytab. Default: QUORATE_KEYTAB");
  add("--principal", "NAME", sasl.principal, "Log in with Kerberos as this principal");
  add("--sasl-service", "NAME[/HOST]", sasl.service, "The servers' Kerberos principal. Default: zookeeper/their host")
      ->envname("QUORATE_SASL_SERVICE");
}

}  // namespace quorate::cli
