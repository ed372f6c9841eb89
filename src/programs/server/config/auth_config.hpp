#pragma once

// The settings that say how clients authenticate: providers, the JAAS file, SASL and enforce.auth
// (operations 9.5, 9.6). A key that asks for protection is honoured or is an error.

#include <string>
#include <vector>

#include "programs/server/config/config.hpp"
#include "programs/server/config/config_values.hpp"
#include "support/auth/principal_names.hpp"
#include "support/auth/sasl.hpp"
#include "zookeeper/replica/front/auth/identity.hpp"

namespace quorate::server {

struct SaslConfig {
  auth::SaslServerOptions server;
  auth::PrincipalNames principal_names;
  std::vector<std::string> super_users;
  bool keeps_failed_clients = false;
  std::string origin;    // The location of the line that names the JAAS file.
  std::string any_user;  // The value of letAnySaslUserDoX, or empty.

  // Returns the identity and privileges of a client that has authenticated as `id`.
  [[nodiscard]] replica::VerifiedIdentity identity_of(const std::string& id) const;
};

// Input that GivenValues cannot hold: the numbered keys, and the escapes in the auth_to_local rules.
struct AuthLines {
  std::vector<GivenValue> providers;    // authProvider.N
  std::vector<GivenValue> super_users;  // superUser.N
  GivenValue needless_escapes;          // Property::needless_escapes of the file's security.auth_to_local.
};

// Sets Config::jaas.
void read_jaas(const GivenValues& values, const ConfigInput& input, ConfigReading& reading);

// Sets Config::sasl, the ACL schemes, the enforced schemes and the audit settings.
void read_auth_config(const GivenValues& values, const AuthLines& lines, ConfigReading& reading);

// Reports what this machine lacks: the SASL mechanism's plugin, the key in the keytab, a writable replay cache
// or a writable audit file.
void check_auth(ConfigReading& reading);

// Returns the optional schemes (sasl, x509) that clients may use in ACLs.
[[nodiscard]] std::vector<std::string> acl_schemes(const Config& config);

}  // namespace quorate::server
