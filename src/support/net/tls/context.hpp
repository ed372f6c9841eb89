#pragma once

// The configuration of TLS connections: a private key with its certificates, the trusted authorities, pre-shared keys,
// and the permitted protocol versions and cipher suites. A context is immutable and may be shared between threads. To
// change certificates, make a new one. Established connections keep the context that they began with.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

struct ssl_ctx_st;

namespace quorate::net::tls {

// Whether the accepting side asks for a client certificate. Even with `want`, a presented certificate must be valid.
enum class ClientAuth : std::uint8_t { none, want, need };

// A TLS 1.3 external pre-shared key. The identity is sent in clear text.
struct PreSharedKey {
  std::string identity;
  std::string key;  // 32 bytes.
};
// Derives the identity and the key from a secret of any length, so that equal secrets have equal identities.
PreSharedKey derive_pre_shared_key(std::string_view secret);

struct Options {
  // Any number of unencrypted PKCS #8 keys, each followed by its own certificate and then that one's issuers.
  std::string key_pem;
  // Trusted certificates and revocation lists. If empty, the system's authorities are trusted, unless there are
  // pre-shared keys.
  std::string trust_pem;
  // If there are any, only TLS 1.3 is used, and the other side needs one of the keys or a trusted certificate. The
  // connecting side offers the first key, and the accepting side accepts any of them.
  std::vector<PreSharedKey> pre_shared_keys;
  ClientAuth client_auth = ClientAuth::need;
  // Check against the revocation lists in trust_pem. An issuer without a list is refused.
  bool checks_revocation = false;
  std::vector<std::string> protocols;      // "TLSv1.2" or "TLSv1.3". Empty means both.
  std::vector<std::string> cipher_suites;  // Java (IANA) names, in order of preference. Empty means OpenSSL's defaults.
  // Admits SHA-1 signatures, RSA keys from 1024 bits, DSA, and curves other than P-256, P-384 and P-521.
  bool allows_weak_algorithms = false;
  std::string weak_algorithms_setting = "allowWeakAlgorithms=true";  // How the user turns that on, for messages.
};

bool is_supported_protocol(std::string_view java_name);
bool is_supported_cipher_suite(std::string_view java_name);

class KeyManager;
class TrustManager;

class Context {
 public:
  // Errors say which part of the options is unusable and never contain key material.
  static Result<std::shared_ptr<const Context>> create(const Options& options);
  ~Context();

  // The earliest expiry of a certificate in key_pem or trust_pem, in seconds since 1970, or nullopt if there is none.
  [[nodiscard]] std::optional<std::int64_t> key_expiry() const;
  [[nodiscard]] std::optional<std::int64_t> trust_expiry() const;
  // Returns log messages about expired, weak, revoked or missing items in the key store and the trust store.
  [[nodiscard]] std::vector<std::string> warnings() const;

  [[nodiscard]] ClientAuth client_auth() const { return client_auth_; }
  [[nodiscard]] const std::vector<PreSharedKey>& pre_shared_keys() const { return pre_shared_keys_; }
  [[nodiscard]] ssl_ctx_st* native() const { return native_; }
  [[nodiscard]] const TrustManager& trust() const { return *trust_; }

 private:
  Context();
  Result<void> use_stores(const Options& options);

  ssl_ctx_st* native_ = nullptr;
  ClientAuth client_auth_ = ClientAuth::need;
  std::vector<PreSharedKey> pre_shared_keys_;
  std::unique_ptr<KeyManager> keys_;
  std::unique_ptr<TrustManager> trust_;
};

using ContextPtr = std::shared_ptr<const Context>;

// The per-connection input and result of verifying the other side's certificate. Each connection stores a pointer to it
// in its OpenSSL extra data, at verification_index().
struct Verification {
  std::optional<std::string> host;  // The host that the certificate must be valid for.
  std::string refusal;              // Why it was refused; empty if it was not.
};
int verification_index();

// Takes the calling thread's OpenSSL errors and returns the reason of the first one.
std::string take_error();

}  // namespace quorate::net::tls
