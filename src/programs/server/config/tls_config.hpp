#pragma once

// One group of ZooKeeper's TLS keys: "ssl.*" for clients, "ssl.quorum.*" for peers and the admin server.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "support/auth/key_store.hpp"
#include "support/base/result.hpp"
#include "support/net/tls/context.hpp"

namespace quorate::server {

class GivenValues;
struct Finding;

// Which side of a connection this server is. If they are set, the connecting side presents `client.keyStore` instead of
// `keyStore`, and the accepting side trusts `server.trustStore` instead of `trustStore`.
enum class TlsRole : std::uint8_t { accepting, connecting };

struct TlsConfig {
  std::string prefix;  // "ssl." or "ssl.quorum.", for messages.
  // The names of the stores' settings, without the prefix, for messages.
  std::string key_store_name = "keyStore";
  std::string trust_store_name = "trustStore";
  auth::StoreFile key_store;
  auth::StoreFile trust_store;  // Only a connecting side may lack it, and then trusts the system's authorities.
  net::tls::ClientAuth client_auth = net::tls::ClientAuth::need;
  std::vector<std::string> protocols;
  std::vector<std::string> cipher_suites;
  bool checks_revocation = false;
  bool allows_weak_algorithms = false;
  bool verifies_server_host = true;   // hostnameVerification
  bool verifies_client_host = false;  // clientHostnameVerification, which needs hostnameVerification too
  bool reloads_on_change = true;      // If false, the stores are reloaded only on SIGHUP.
  std::int32_t detection_timeout_ms = 5000;
};

// Reads the TLS keys with this prefix. `needed_by` names the setting that turned TLS on, such as "sslQuorum". Keys that
// cannot be honoured are added to `findings` as errors. Opens no file. If `demanded_by` is given, that boolean setting
// says whether clients need a certificate, in place of clientAuth.
TlsConfig read_tls_config(const std::string& prefix, const std::string& needed_by, const GivenValues& values,
                          std::vector<Finding>& findings, TlsRole role = TlsRole::accepting,
                          std::string_view demanded_by = {});

// Reads the stores and makes a context of them. Errors name the setting and the file.
Result<net::tls::ContextPtr> load_tls_context(const TlsConfig& config);

// Returns log lines about store contents that would unexpectedly refuse or admit connections.
std::vector<std::string> tls_store_warnings(const TlsConfig& config, const net::tls::Context& context);

// Adds an error if load_tls_context() fails, and otherwise the tls_store_warnings(). load_config() calls it.
void check_tls_stores(const TlsConfig& config, std::vector<Finding>& findings);

// Whether this is the subject of an authority that `quorate init` has made.
[[nodiscard]] inline bool is_init_authority(std::string_view subject) {
  return subject.contains("CN=Quorate authority ");
}

}  // namespace quorate::server
