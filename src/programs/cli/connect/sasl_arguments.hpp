#pragma once

#include <quorate/sasl.hpp>
#include <string>

namespace quorate::cli {

// The values of a command's SASL flags, which sasl_flags.hpp declares. No flag takes a password, because other users
// can see command lines.
struct SaslArguments {
  std::string user{};
  std::string password_file{};  // If empty, the password comes from QUORATE_SASL_PASSWORD.
  std::string jaas{};
  bool kerberos = false;
  std::string keytab{};
  std::string principal{};
  std::string service = "zookeeper";

  // Reads the password or JAAS file and returns the login. If no flag selects a login and `reads_environment` is set,
  // it uses QUORATE_SASL_USER, QUORATE_JAAS, QUORATE_KERBEROS and QUORATE_KEYTAB. Errors: bad_arguments.
  [[nodiscard]] zk::Result<zk::SaslOptions> options(bool reads_environment) const;
};

}  // namespace quorate::cli
