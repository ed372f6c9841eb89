#pragma once

// SASL as ZooKeeper uses it, on Cyrus SASL: DIGEST-MD5 or GSSAPI, for authentication only.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "support/auth/kerberos.hpp"
#include "support/base/result.hpp"

namespace quorate::auth {

struct SaslServerOptions {
  std::map<std::string, std::string, std::less<>> passwords = {};  // By user, for DIGEST-MD5.
  std::optional<KerberosLogin> kerberos = {};                      // If set, the mechanism is GSSAPI.
  // If set, this is used instead of `passwords`, so that users can change at run time. Any thread may call it.
  std::function<std::optional<std::string>(std::string_view user)> current_password = {};

  // Returns nothing if there is no such user.
  [[nodiscard]] std::optional<std::string> password_of(std::string_view user) const;
};

struct SaslClientOptions {
  std::string user = {};  // The user and password are used for DIGEST-MD5.
  std::string password = {};
  std::optional<KerberosLogin> kerberos = {};  // If set, the mechanism is GSSAPI.
  std::string service = "zookeeper";           // With GSSAPI, the server's principal is service/host.
  std::string host = {};
  bool is_for_quorum = false;  // With DIGEST-MD5, use the service and realm names of ZooKeeper's quorum port.
};

// The client or server side of one SASL exchange. With GSSAPI, creating it and each step read files, and a client may
// wait for the KDC, so use a thread that may block. Only one thread at a time may use it. No error message contains a
// password.
//
// Errors: invalid for credentials or tokens that are refused, io if no KDC answers, unsupported if the mechanism's
// plugin is not installed.
class SaslExchange {
 public:
  // `options` must outlive the exchange.
  [[nodiscard]] static Result<SaslExchange> accept(const SaslServerOptions& options);
  [[nodiscard]] static Result<SaslExchange> initiate(const SaslClientOptions& options);

  ~SaslExchange();
  SaslExchange(SaslExchange&&) noexcept;
  SaslExchange& operator=(SaslExchange&&) noexcept;

  // Takes the peer's token and returns the next token to send. A client's first step takes an empty token.
  [[nodiscard]] Result<std::string> step(std::string_view token);
  // Whether the peer has been authenticated. The token of the last step may still have to be sent.
  [[nodiscard]] bool is_complete() const;
  // On a server, after completion, returns the authenticated user or full Kerberos principal. The client's
  // authorization id (authzid) is ignored.
  [[nodiscard]] std::string client_name() const;

  struct State;

 private:
  explicit SaslExchange(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

// Whether a server could accept clients: the plugin is installed and the keytab has the key.
[[nodiscard]] Result<void> check_sasl_server(const SaslServerOptions& options);

}  // namespace quorate::auth
