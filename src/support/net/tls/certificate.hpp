#pragma once

// Facts about one X.509 certificate, by the rules of Java and ZooKeeper where those differ from OpenSSL's.

#include <cstdint>
#include <memory>
#include <openssl/x509v3.h>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::net::tls {

template <auto Free>
struct FreeWith {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};
// Owns an object of OpenSSL's.
template <class T, auto Free>
using Owned = std::unique_ptr<T, FreeWith<Free>>;
using CertificatePtr = Owned<X509, ::X509_free>;

// Null if the certificate has no such extension, or a malformed one.
template <class T, auto Free>
Owned<T, Free> extension_of(const X509* certificate, int nid) {
  return Owned<T, Free>(static_cast<T*>(::X509_get_ext_d2i(certificate, nid, nullptr, nullptr)));
}

// A stack that borrows the certificates, for OpenSSL's functions.
inline void free_certificate_stack(STACK_OF(X509) * stack) {
  sk_X509_free(stack);
}
Owned<STACK_OF(X509), free_certificate_stack> stack_of(const std::vector<X509*>& certificates);

// What a certificate is presented for. A server with RSA key exchange decrypts with its key; all others sign.
enum class Purpose : std::uint8_t { client, server, decrypting_server };
// Returns whether the certificate's key usage, extended key usage and Netscape type permit `purpose`.
bool permits(X509* certificate, Purpose purpose);

// Checks the validity period against the current time. Returns X509_V_OK, X509_V_ERR_CERT_HAS_EXPIRED or
// X509_V_ERR_CERT_NOT_YET_VALID.
int check_dates(const X509* certificate);
// Seconds since 1970.
std::int64_t expiry_of(const X509* certificate);

// An algorithm that is refused by default.
struct Weakness {
  std::string what;        // Such as "a 1024-bit RSA key".
  bool is_broken = false;  // Java refuses it too, so no setting admits it.
};
// Both return nothing if the algorithm is strong, or if it is merely weak and `allows_weak` is set.
std::optional<Weakness> weakness_of_key(const X509* certificate, bool allows_weak);
std::optional<Weakness> weakness_of_signature(X509* certificate, bool allows_weak);
// Returns a text such as "has a SHA-1 signature, which is too weak; ...". `setting` names the option that allows weak
// algorithms.
std::string describe_weakness(const Weakness& weakness, std::string_view setting);

// The last common name of the subject, which is the most specific one; empty if there is none.
std::string common_name_of(const X509* certificate);
// The subject in quotes, for messages.
std::string quoted_subject_of(const X509* certificate);

// Follows ZooKeeper's host name verifier. `host` must be among the subject alternative names. The common name counts
// only if those contain no DNS name and no IP address. A `*` matches any part of one label.
bool is_valid_for_host(const X509* certificate, const std::string& host);

// The certificates and revocation lists of a PEM text, in order.
struct PemItems {
  std::vector<CertificatePtr> certificates;
  std::vector<Owned<X509_CRL, ::X509_CRL_free>> revocation_lists;
};
Result<PemItems> parse_pem(std::string_view pem);
// Null if the text has no unencrypted private key.
Owned<EVP_PKEY, ::EVP_PKEY_free> parse_private_key(std::string_view pem);

}  // namespace quorate::net::tls
