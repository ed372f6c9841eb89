#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "support/base/result.hpp"
#include "support/net/tls/certificate.hpp"
#include "support/net/tls/context.hpp"
#include "support/net/tls/path_validation.hpp"

namespace quorate::net::tls {

// Decides whether the certificates that the other side presents are trusted, as Java's PKIX trust manager does. It
// finds the paths from them to the trust store, and checks each with validate_path(). It is immutable once it is
// loaded, and any thread may use it.
class TrustManager {
 public:
  static constexpr std::size_t chain_length_max = 10;

  // Fails if the certificates are damaged, or if revocation checking is on without any revocation list.
  Result<void> load(const Options& options);

  // `chain` is as the other side sent it, its own certificate first.
  [[nodiscard]] std::optional<Refusal> verify(const std::vector<X509*>& chain, Purpose purpose) const;

  // Tells clients which issuers are trusted, so that one with several keys can choose.
  void announce_issuers(SSL_CTX* context) const;
  // Returns log messages about items in the trust store that will unexpectedly cause a peer to be refused or admitted.
  [[nodiscard]] std::vector<std::string> warnings() const;
  [[nodiscard]] const std::vector<CertificatePtr>& certificates() const { return certificates_; }
  // When the first certificate expires, in seconds since 1970; nullopt for the system's authorities.
  [[nodiscard]] std::optional<std::int64_t> expiry() const;
  // It has a value whenever the store holds revocation lists, even if they are not checked.
  [[nodiscard]] std::optional<std::int64_t> lists_end() const { return first_list_end(rules_.revocation_lists); }

 private:
  struct Search;

  [[nodiscard]] std::vector<CertificatePtr> trusted_named(const X509_NAME* name) const;
  [[nodiscard]] bool has_trusted_key(const X509* certificate) const;
  [[nodiscard]] bool is_revoked(X509* trusted) const;
  [[nodiscard]] std::optional<std::vector<X509*>> path_as_sent(const std::vector<X509*>& chain) const;
  bool reaches_anchor(const std::vector<X509*>& path, Search& search) const;
  bool finds_path(const std::vector<X509*>& chain, Search& search) const;

  Owned<X509_STORE, ::X509_STORE_free> store_{::X509_STORE_new()};
  // The trust store's certificates. The system's authorities are only in `store_`.
  std::vector<CertificatePtr> certificates_;
  PathRules rules_;
};

}  // namespace quorate::net::tls
