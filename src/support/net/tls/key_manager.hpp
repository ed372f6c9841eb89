#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "support/base/result.hpp"
#include "support/net/tls/certificate.hpp"
#include "support/net/tls/context.hpp"

namespace quorate::net::tls {

// Holds the keys of a key store, and chooses among them in each handshake, as Java's PKIX key manager does. It is
// immutable once it is loaded, and any thread may use it.
class KeyManager {
 public:
  // Skips keys that `context` cannot use, with a warning. If no key is usable, it fails with the first key's error.
  Result<void> load(const Options& options, SSL_CTX* context);

  // Gives the connection the best key of each type, and OpenSSL picks one that the other side supports. Keys are ranked
  // by whether the server accepts their issuer, then by purpose, by validity dates, and by the host name that the
  // client asks for. The first key wins a tie.
  void choose(SSL* ssl) const;

  [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }
  // Returns the earliest certificate expiry, in seconds since 1970. Expired keys are ignored if there is a valid one.
  [[nodiscard]] std::optional<std::int64_t> expiry() const;

 private:
  struct Entry {
    Owned<EVP_PKEY, ::EVP_PKEY_free> key;
    std::vector<CertificatePtr> chain;  // The key's own certificate first.
  };

  static Result<Entry> parse_entry(std::string_view pem, const Options& options, SSL_CTX* context);
  static bool install(const Entry& entry, SSL* ssl);
  static unsigned rank(const Entry& entry, const SSL* ssl);

  std::vector<Entry> entries_;
  std::vector<std::string> warnings_;
};

}  // namespace quorate::net::tls
