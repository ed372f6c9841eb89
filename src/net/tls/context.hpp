#pragma once

// What TLS connections are made from: a private key with its certificates, the trusted authorities, pre-shared keys,
// and the permitted protocol versions and cipher suites. A context is immutable and may be shared between threads. To
// change certificates, make a new one; established connections keep the context that they began with.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

struct ssl_ctx_st;

namespace quorate::net::tls {

// Whether the accepting side asks for a certificate. One that is presented must be valid under `want` too.
enum class ClientAuth : std::uint8_t { none, want, need };

// A TLS 1.3 external pre-shared key. The identity is sent in clear text.
struct PreSharedKey {
  std::string identity;
  std::string key;  // 32 bytes.
};
// Derives both parts from a secret of any length, so that equal secrets have equal identities.
PreSharedKey derive_pre_shared_key(std::string_view secret);

struct Options {
  // The unencrypted private key and its certificate chain, the key's own certificate first. Empty: none.
  std::string key_pem;
  // Trusted certificates, and revocation lists. Empty: the system's authorities, or none with pre-shared keys.
  std::string trust_pem;
  // With any, only TLS 1.3 is spoken, and the other side needs one of the keys or a trusted certificate. The
  // connecting side offers the first key; the accepting side takes any of them.
  std::vector<PreSharedKey> pre_shared_keys;
  ClientAuth client_auth = ClientAuth::need;
  bool checks_revocation = false;          // Against the lists in trust_pem; an issuer without a list is refused.
  std::vector<std::string> protocols;      // "TLSv1.2", "TLSv1.3". Empty: both.
  std::vector<std::string> cipher_suites;  // By their Java (IANA) names, in order of preference. Empty: OpenSSL's.
};

bool is_supported_protocol(std::string_view java_name);
bool is_supported_cipher_suite(std::string_view java_name);

class Context {
 public:
  // Errors say which part of the options is unusable and never contain key material.
  static Result<std::shared_ptr<const Context>> create(const Options& options);
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;
  ~Context();

  // When the first certificate of key_pem, or of trust_pem, expires: seconds since 1970. nullopt: there is none.
  [[nodiscard]] std::optional<std::int64_t> key_expiry() const { return key_expiry_; }
  [[nodiscard]] std::optional<std::int64_t> trust_expiry() const { return trust_expiry_; }

  [[nodiscard]] ClientAuth client_auth() const { return client_auth_; }
  [[nodiscard]] const std::vector<PreSharedKey>& pre_shared_keys() const { return pre_shared_keys_; }
  [[nodiscard]] ssl_ctx_st* native() const { return native_; }

 private:
  Context() = default;
  Result<void> use_key(std::string_view pem);
  Result<void> use_trust(const Options& options);

  ssl_ctx_st* native_ = nullptr;
  ClientAuth client_auth_ = ClientAuth::need;
  std::vector<PreSharedKey> pre_shared_keys_;
  std::optional<std::int64_t> key_expiry_;
  std::optional<std::int64_t> trust_expiry_;
};

using ContextPtr = std::shared_ptr<const Context>;

// Takes the calling thread's OpenSSL errors and returns the reason of the first one.
std::string take_error();

}  // namespace quorate::net::tls
