#pragma once

// SASL as ZooKeeper uses it, on Cyrus SASL: DIGEST-MD5 or GSSAPI, for authentication only.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "auth/kerberos.hpp"
#include "base/result.hpp"

namespace quorate::auth {

struct SaslServerOptions {
  std::map<std::string, std::string, std::less<>> passwords = {};  // By user, for DIGEST-MD5.
  std::optional<KerberosLogin> kerberos = {};                      // If set, the mechanism is GSSAPI.
  // If set, it is asked in place of `passwords`, so that the users can change. Any thread may call it.
  std::function<std::optional<std::string>(std::string_view user)> current_password = {};

  // nullopt: there is no such user.
  [[nodiscard]] std::optional<std::string> password_of(std::string_view user) const;
};

struct SaslClientOptions {
  std::string user = {};  // With the password, for DIGEST-MD5.
  std::string password = {};
  std::optional<KerberosLogin> kerberos = {};  // If set, the mechanism is GSSAPI ...
  std::string service = "zookeeper";           // ... and the server's principal is service/host.
  std::string host = {};
  bool is_for_quorum = false;  // With DIGEST-MD5: the server is a ZooKeeper's quorum port, which has other names.
};

// One side of one exchange. With GSSAPI its creation and its steps read files, and a client's may wait for the KDC, so
// they belong on a thread that may block. One thread at a time may use it. No error message contains a password.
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

  // Takes the other side's token and returns the next own one. A client's first step takes an empty token.
  [[nodiscard]] Result<std::string> step(std::string_view token);
  // The other side has proved who it is. The token of the last step may still have to be sent.
  [[nodiscard]] bool is_complete() const;
  // At a server, once complete: the user, or the full Kerberos principal. An identity that the client merely asks to
  // act as is ignored.
  [[nodiscard]] std::string client_name() const;

  struct State;

 private:
  explicit SaslExchange(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

// Whether a server could accept clients: the plugin is installed and the keytab has the key.
[[nodiscard]] Result<void> check_sasl_server(const SaslServerOptions& options);

}  // namespace quorate::auth
