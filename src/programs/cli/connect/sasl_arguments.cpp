#include "programs/cli/connect/sasl_arguments.hpp"

#include "programs/cli/connect/text.hpp"
#include "programs/cli/input/input_file.hpp"

namespace quorate::cli {
namespace {

using SaslMechanism = zk::SaslOptions::Mechanism;

int logins_chosen(const SaslArguments& given) {
  const bool wants_kerberos = given.kerberos || !given.keytab.empty() || !given.principal.empty();
  return (given.user.empty() ? 0 : 1) + (given.jaas.empty() ? 0 : 1) + (wants_kerberos ? 1 : 0);
}

zk::Result<zk::SaslOptions> digest_login_of(const SaslArguments& given) {
  std::string password = environment_value("QUORATE_SASL_PASSWORD");
  if (!given.password_file.empty()) {
    const Result<std::string> line = read_first_line(given.password_file);
    if (!line || line->empty()) {
      return zk::error(zk::Code::bad_arguments, "cannot read a password from " + given.password_file + ": " +
                                                    (line ? "its first line is empty" : line.error().message));
    }
    password = *line;
  }
  if (password.empty()) {
    return zk::error(zk::Code::bad_arguments, "--sasl-user needs --sasl-password-file or QUORATE_SASL_PASSWORD");
  }
  return zk::SaslOptions{.mechanism = SaslMechanism::digest_md5, .user = given.user, .password = password};
}

}  // namespace

zk::Result<zk::SaslOptions> SaslArguments::options(bool reads_environment) const {
  SaslArguments given = *this;
  if (logins_chosen(given) == 0 && reads_environment) {
    const std::string wants_kerberos = environment_value("QUORATE_KERBEROS");
    given.user = environment_value("QUORATE_SASL_USER");
    given.jaas = environment_value("QUORATE_JAAS");
    given.keytab = environment_value("QUORATE_KEYTAB");
    given.kerberos = wants_kerberos == "1" || wants_kerberos == "true";
  }
  if (logins_chosen(given) > 1) {
    return zk::error(zk::Code::bad_arguments, "choose one SASL login: --sasl-user, --jaas or --kerberos");
  }
  if (!given.user.empty()) {
    return digest_login_of(given);
  }
  if (!given.password_file.empty()) {
    return zk::error(zk::Code::bad_arguments, "--sasl-password-file needs --sasl-user");
  }
  if (logins_chosen(given) == 0) {
    return zk::SaslOptions{};
  }
  zk::Result<zk::SaslOptions> login =
      given.jaas.empty()
          ? zk::SaslOptions{.mechanism = SaslMechanism::gssapi, .principal = given.principal, .keytab = given.keytab}
          : zk::sasl_from_jaas(given.jaas);
  if (login) {
    login->service = service;
  }
  return login;
}

}  // namespace quorate::cli
