#pragma once

// The entries of a PKCS12 file as Java sees them. OpenSSL's PKCS12_parse() returns one key only, does not tell trusted
// certificates from a key's chain, and needs a MAC.

#include <memory>
#include <openssl/pkcs12.h>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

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

// Java 8 and OpenSSL 1.1 encrypt stores with RC2 or DES, which OpenSSL 3 has in a provider of its own. Call this only
// after a store has failed without it. False: the provider is not installed.
bool load_legacy_algorithms();

struct Pkcs12Entries {
  // What ties a key to its certificate. Either may be empty.
  struct Label {
    std::string key_id;
    std::string alias;
  };
  struct Key {
    Label label;
    OpenSslPtr<EVP_PKEY> key;  // Null if it was not asked for, or if it has another password.
  };
  struct Certificate {
    Label label;
    OpenSslPtr<X509> certificate;
    bool is_trusted = false;  // It has the mark of `keytool -importcert`.
  };
  std::vector<Key> keys;
  std::vector<Certificate> certificates;

  // The certificate that the labels give to `key`; null if there is none.
  [[nodiscard]] X509* certificate_of(const Key& key) const;
};

// Decrypts at most `keys_max` keys. Errors: invalid if it is no PKCS12 file, and refused if the password does not open
// it or it is damaged; unsupported if OpenSSL, in FIPS mode, cannot check the password.
Result<Pkcs12Entries> parse_pkcs12(std::string_view bytes, const std::string& password, std::size_t keys_max);

}  // namespace quorate::auth
