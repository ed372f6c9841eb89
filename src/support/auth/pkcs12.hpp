#pragma once

// The entries of a PKCS12 file as Java sees them. OpenSSL's PKCS12_parse() returns one key only, does not tell trusted
// certificates from a key's chain, and needs a MAC.

#include <memory>
#include <openssl/pkcs12.h>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::auth {

struct OpenSslFree {
  void operator()(BIO* bio) const { ::BIO_free(bio); }
  void operator()(X509* certificate) const { ::X509_free(certificate); }
  void operator()(X509_CRL* list) const { ::X509_CRL_free(list); }
  void operator()(EVP_PKEY* key) const { ::EVP_PKEY_free(key); }
  void operator()(PKCS12* store) const { ::PKCS12_free(store); }
};
template <class T>
using OpenSslPtr = std::unique_ptr<T, OpenSslFree>;

// Loads OpenSSL 3's legacy provider for RC2 and DES, with which Java 8 and OpenSSL 1.1 encrypt stores. Call this only
// after a store has failed to open without it. Returns false if the provider is not installed.
bool load_legacy_algorithms();

struct Pkcs12Entries {
  // The attributes that link a key to its certificate. Either may be empty.
  struct Label {
    std::string key_id;
    std::string alias;
  };
  struct Key {
    Label label;
    OpenSslPtr<EVP_PKEY> key;  // Null if the key is beyond `keys_max` or has a different password.
  };
  struct Certificate {
    Label label;
    OpenSslPtr<X509> certificate;
    bool is_trusted = false;  // Marked as trusted, as `keytool -importcert` does.
  };
  std::vector<Key> keys;
  std::vector<Certificate> certificates;

  // Returns the certificate whose label matches that of `key`, or null.
  [[nodiscard]] X509* certificate_of(const Key& key) const;
};

// Decrypts at most `keys_max` keys. Errors: invalid if this is not a PKCS12 file; refused if the password is wrong or
// the file is damaged; unsupported if OpenSSL is in FIPS mode and cannot check the password.
Result<Pkcs12Entries> parse_pkcs12(std::string_view bytes, const std::string& password, std::size_t keys_max);

}  // namespace quorate::auth
