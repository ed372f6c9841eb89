#pragma once

// The settings that protect the peer port: clusterSecretFile, sslQuorum, portUnification and quorum.auth.*.

#include <optional>
#include <string>
#include <vector>

#include "programs/server/config/cluster_secrets.hpp"
#include "programs/server/config/tls_config.hpp"
#include "support/auth/quorum_principals.hpp"
#include "support/auth/sasl.hpp"

namespace quorate::server {

class GivenValues;
struct ConfigInput;
struct ConfigReading;

// SASL between servers, with the credentials of the JAAS file.
struct PeerSaslConfig {
  auth::SaslServerOptions users;  // The users that may connect to this server, or its Kerberos keys.
  auth::SaslClientOptions login;  // The password with which this server connects to the others.
  std::optional<auth::QuorumPrincipals> principals = {};  // With Kerberos, this replaces `login`.
  bool is_used_outbound = false;                          // quorum.auth.learnerRequireSasl
  bool is_required_inbound = false;                       // quorum.auth.serverRequireSasl
};

// At most one of `secrets` and `certificates` is set.
struct PeerSecurityConfig {
  std::string secret_file;
  std::vector<std::string> secrets;  // In the order of the file.
  std::optional<TlsConfig> certificates;
  // Set only if the connections that this server opens use other stores than those that it accepts.
  std::optional<TlsConfig> outbound_certificates;
  bool connects_with_certificate = false;  // sslQuorum
  bool allows_plaintext = true;
  std::optional<PeerSaslConfig> sasl;
};

// Sets Config::peer_security_config if any protection is requested, and reports an error for each request that cannot
// be honoured. Call it after the server lines and the JAAS file have been read.
void read_peer_security(const GivenValues& values, const ConfigInput& input, ConfigReading& reading);

// Adds errors if the key stores, the keytabs or Cyrus SASL cannot be used, and contacts no KDC. load_config() calls it.
// It also loads the SASL plugins, so that no event loop has to wait for that later.
void check_peer_security(ConfigReading& reading);

}  // namespace quorate::server
