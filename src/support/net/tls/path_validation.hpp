#pragma once

// Validates one certification path as Java's PKIX validator does (RFC 5280, 6.1). OpenSSL's X509_verify_cert() cannot
// be given a path, and builds the wrong one if two certificates have one name and no key identifiers.

#include <optional>
#include <string>
#include <vector>

#include "support/net/tls/certificate.hpp"
#include "support/net/tls/revocation.hpp"

namespace quorate::net::tls {

// Why a certificate is not accepted.
struct Refusal {
  int code = X509_V_ERR_UNSPECIFIED;  // Chooses the alert that the other side gets.
  std::string reason;  // The text for the log. It never quotes a certificate whose signature is unverified.
};
// Returns a refusal with OpenSSL's message for `code`, followed by `detail` in parentheses.
Refusal refusal_for(int code, const std::string& detail);

struct PathRules {
  bool allows_weak_algorithms = false;
  std::string weak_algorithms_setting;
  bool checks_revocation = false;
  RevocationLists revocation_lists;
};

// Returns a refusal if a trusted certificate is unusable because of its dates or its key.
std::optional<Refusal> check_trusted(X509* certificate, const PathRules& rules);

// `path` begins with the presented certificate. Each certificate names the next as its issuer, and the last names
// `anchor`. Signatures are verified from the anchor down, so an unverified key is never used.
std::optional<Refusal> validate_path(const std::vector<X509*>& path, X509* anchor, Purpose purpose,
                                     const PathRules& rules);

}  // namespace quorate::net::tls
