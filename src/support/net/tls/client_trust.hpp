#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "support/net/tls/context.hpp"

namespace quorate::net::tls {

// Whether a handshake with `context` would accept a client that presents `chain`, which is a result of client_chain().
// It does not show that the client has the private key; the handshake that the chain comes from has done that.
[[nodiscard]] bool trusts_client(const Context& context, std::span<const std::string> chain);

// Returns 32 hexadecimal digits that identify the certificate `der`. They hash only its signed part, because the holder
// can alter an ECDSA signature, and with it the usual fingerprint, and the certificate stays valid.
[[nodiscard]] std::string certificate_id(std::string_view der);

struct ChainFacts {
  std::string issuer;               // Of the first certificate.
  std::int64_t expiry = INT64_MAX;  // The next expiry of any certificate in the chain, in seconds since 1970.
};
// `chain` is a result of client_chain().
[[nodiscard]] ChainFacts facts_of_chain(std::span<const std::string> chain);
// Returns the subjects in the trust store, in its order.
[[nodiscard]] std::vector<std::string> trusted_subjects(const Context& context);

struct CertificateName {
  std::string subject;
  std::string id;
};
// Names the certificates in a PEM text that have not issued another one of them.
[[nodiscard]] std::vector<CertificateName> name_leaves(std::string_view pem);

}  // namespace quorate::net::tls
