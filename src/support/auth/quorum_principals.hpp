#pragma once

#include <string>
#include <string_view>

#include "support/auth/kerberos.hpp"
#include "support/base/result.hpp"

namespace quorate::auth {

// The parts of name/host@REALM. A part that is missing is empty.
struct PrincipalParts {
  std::string name;
  std::string host;
  std::string realm;

  [[nodiscard]] static PrincipalParts of(std::string_view principal);
};

// The Kerberos principals of a cluster's servers, as one server derives them from its own settings. They are used as
// written, so neither DNS nor the rules of krb5.conf change a name unless `canonicalizes_hosts` asks for it.
struct QuorumPrincipals {
  KerberosLogin learner;             // With this login, the server connects to the others.
  std::string service;               // quorum.auth.kerberos.servicePrincipal
  bool canonicalizes_hosts = false;  // kerberos.canonicalizeHostNames

  // Returns a copy in which both principals have a realm, as the functions below require. The service is in the
  // learner's realm by default, and the learner in the default realm. It may read krb5.conf.
  [[nodiscard]] QuorumPrincipals with_realms() const;

  // Returns the name that the host of a server line has in principals. With `canonicalizes_hosts`, it blocks on DNS.
  // Errors: io.
  [[nodiscard]] Result<std::string> name_of(const std::string& host) const;
  // Returns the principal that the server on `host` has to prove when this one connects to it.
  [[nodiscard]] std::string service_at(std::string_view host) const;
  // Whether `principal` may connect as the server on `host` (S-307).
  [[nodiscard]] bool admits(std::string_view principal, std::string_view host) const;
};

}  // namespace quorate::auth
