#pragma once

// The command-line flags of zk::TlsOptions. They are defined inline, because a separate source file that includes CLI11
// would be slow to compile.

#include <CLI/CLI.hpp>
#include <quorate/tls.hpp>
#include <string>

namespace quorate::cli {

inline constexpr const char* tls_flag_group = "TLS";

// Each flag turns TLS on. `tls` must outlive `command`.
inline void add_tls_flags(CLI::App& command, zk::TlsOptions& tls) {
  constexpr const char* group = tls_flag_group;
  command.add_flag_callback(
             "--tls", [&tls] { tls.enabled = true; }, "Connect with TLS; the flags below imply it")
      ->envname("QUORATE_TLS")
      ->group(group);
  const auto add = [&](const char* flag, const char* variable, const char* type, std::string& into, const char* help) {
    const auto take = [&tls, &into](const std::string& value) {
      into = value;
      tls.enabled = true;
    };
    command.add_option_function<std::string>(flag, take, help)->type_name(type)->envname(variable)->group(group);
  };
  add("--tls-ca", "QUORATE_TLS_CA", "FILE", tls.trust_store,
      "Trusted certificates: PEM, PKCS12 or JKS. Default: the system's");
  add("--tls-ca-password-file", "QUORATE_TLS_CA_PASSWORD_FILE", "FILE", tls.trust_store_password_file,
      "File with the password of --tls-ca");
  add("--tls-key", "QUORATE_TLS_KEY", "FILE", tls.key_store, "The client's key and certificate: PEM, PKCS12 or JKS");
  add("--tls-key-password-file", "QUORATE_TLS_KEY_PASSWORD_FILE", "FILE", tls.key_store_password_file,
      "File with the password of --tls-key");
  add("--tls-cert", "QUORATE_TLS_CERT", "FILE", tls.certificate,
      "The certificate, if --tls-key is a PEM key without it");
  add("--tls-server-name", "QUORATE_TLS_SERVER_NAME", "NAME", tls.server_name,
      "The name that the servers' certificates must have. Default: each server's host");
  const auto skip_host = [&tls] {
    tls.enabled = true;
    tls.verify_host = false;
  };
  command.add_flag_callback("--tls-no-verify-host", skip_host, "Accept a trusted certificate of any name")
      ->envname("QUORATE_TLS_NO_VERIFY_HOST")
      ->group(group);
  const auto allow_weak = [&tls] {
    tls.enabled = true;
    tls.allow_weak_algorithms = true;
  };
  command.add_flag_callback("--tls-allow-weak-algorithms", allow_weak, "Accept SHA-1 signatures and 1024-bit RSA keys")
      ->group(group);
}

}  // namespace quorate::cli
