#pragma once

// Kerberos credentials, through MIT's GSS-API. The library reads /etc/krb5.conf, or the file in KRB5_CONFIG.

#include <memory>
#include <string>

#include "support/base/result.hpp"

namespace quorate::auth {

struct JaasModule;

// Empty fields stand for the Kerberos library's defaults.
struct KerberosLogin {
  std::string principal = {};  // If empty, a server accepts tickets for every key in its keytab.
  std::string keytab = {};     // If set, a client obtains and renews its own tickets.
  std::string ticket_cache = {};
};

// Builds the login from the options principal, keyTab, useKeyTab and ticketCache of a Krb5LoginModule.
[[nodiscard]] KerberosLogin kerberos_login_of(const JaasModule& login);

// Owns a gss_cred_id_t.
using KerberosCredentials = std::shared_ptr<void>;

// Reads the keytab, and contacts no KDC. Errors: invalid.
[[nodiscard]] Result<KerberosCredentials> acceptor_credentials(const KerberosLogin& login);
// May block on the KDC. Errors: io if no KDC answers, otherwise invalid.
[[nodiscard]] Result<KerberosCredentials> initiator_credentials(const KerberosLogin& login);

// Checks that the Kerberos library can write the replay cache, the file in which a server records every accepted
// ticket. The check changes no file. Errors: io, with the path, the reason and the fix.
[[nodiscard]] Result<void> check_replay_cache();

// Empty if none is configured.
[[nodiscard]] std::string default_realm();

// Whether an error message of the Kerberos library says that no KDC answered.
[[nodiscard]] bool says_kdc_is_unreachable(const std::string& message);

}  // namespace quorate::auth
