#include "support/net/tls/context.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/ssl.h>
#include <system_error>

#include "support/base/text.hpp"
#include "support/net/tls/key_manager.hpp"
#include "support/net/tls/trust_manager.hpp"

namespace quorate::net::tls {

namespace {

// Pre-shared keys use only this suite, because a key is bound to one hash function.
constexpr const char* pre_shared_key_suite = "TLS_AES_128_GCM_SHA256";
constexpr std::array<unsigned char, 2> pre_shared_key_suite_id{0x13, 0x01};
// OpenSSL needs this, because it treats a pre-shared key as a resumed session.
constexpr std::string_view session_context = "quorate";
constexpr long certificate_chain_bytes_max = 64L << 10;

const unsigned char* octets_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string hmac_of(std::string_view secret, std::string_view label) {
  std::string mac(32, '\0');
  if (::HMAC(::EVP_sha256(), secret.data(), static_cast<int>(secret.size()), octets_of(label), label.size(),
             reinterpret_cast<unsigned char*>(mac.data()), nullptr) == nullptr) {
    throw std::system_error(std::make_error_code(std::errc::not_supported),
                            "OpenSSL lacks HMAC-SHA256, or the memory for it");
  }
  return mac;
}

int version_of(std::string_view protocol) {
  if (protocol == "TLSv1.2") {
    return TLS1_2_VERSION;
  }
  return protocol == "TLSv1.3" ? TLS1_3_VERSION : 0;
}

// Java begins the names of the oldest suites with SSL_, where the IANA has TLS_.
std::string iana_name_of(std::string_view java_name) {
  return java_name.starts_with("SSL_") ? "TLS_" + std::string(java_name.substr(4)) : std::string(java_name);
}

// Returns null if OpenSSL does not know the suite, or if the suite lacks encryption or authentication.
const char* openssl_name_of(std::string_view java_name) {
  const char* name = ::OPENSSL_cipher_name(iana_name_of(java_name).c_str());
  return std::string_view(name) == "(NONE)" || java_name.contains("_NULL_") || java_name.contains("_anon_") ? nullptr
                                                                                                            : name;
}

Result<void> limit_protocols(SSL_CTX* context, const Options& options) {
  const auto allows = [&options](std::string_view protocol) {
    return options.protocols.empty() || std::ranges::find(options.protocols, protocol) != options.protocols.end();
  };
  bool has_12 = allows("TLSv1.2");
  bool has_13 = allows("TLSv1.3");
  if (!options.pre_shared_keys.empty()) {
    has_12 = false;
    has_13 = has_13 && ::SSL_CTX_set_ciphersuites(context, pre_shared_key_suite) == 1;
  } else if (!options.cipher_suites.empty()) {
    std::string suites_12;
    std::string suites_13;
    for (const std::string& suite : options.cipher_suites) {
      if (const char* name = openssl_name_of(suite); name != nullptr) {
        std::string& list = suite.contains("_WITH_") ? suites_12 : suites_13;
        append_item(list, name, ":");
      }
    }
    has_12 = has_12 && !suites_12.empty() && ::SSL_CTX_set_cipher_list(context, suites_12.c_str()) == 1;
    has_13 = has_13 && !suites_13.empty() && ::SSL_CTX_set_ciphersuites(context, suites_13.c_str()) == 1;
  }
  ::ERR_clear_error();
  if (!has_12 && !has_13) {
    return failure(ErrorCode::invalid, "none of the cipher suites can be used with the enabled protocols");
  }
  (void)SSL_CTX_set_min_proto_version(context, has_12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  (void)SSL_CTX_set_max_proto_version(context, has_13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  return {};
}

SSL_SESSION* session_with(SSL* ssl, const PreSharedKey& key) {
  SSL_SESSION* session = ::SSL_SESSION_new();
  if (session != nullptr &&
      (::SSL_SESSION_set1_master_key(session, octets_of(key.key), key.key.size()) != 1 ||
       ::SSL_SESSION_set_cipher(session, ::SSL_CIPHER_find(ssl, pre_shared_key_suite_id.data())) != 1 ||
       ::SSL_SESSION_set1_id_context(session, octets_of(session_context), session_context.size()) != 1 ||
       ::SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) != 1)) {
    ::SSL_SESSION_free(session);
    return nullptr;
  }
  return session;
}

const std::vector<PreSharedKey>& keys_of(const SSL* ssl) {
  return static_cast<const Context*>(SSL_CTX_get_app_data(::SSL_get_SSL_CTX(ssl)))->pre_shared_keys();
}

// Both callbacks leave the key that they chose as the connection's application data, for established().
int offer_key(SSL* ssl, const EVP_MD* /*hash*/, const unsigned char** identity, std::size_t* identity_bytes,
              SSL_SESSION** session) {
  const PreSharedKey& key = keys_of(ssl).front();
  *identity = octets_of(key.identity);
  *identity_bytes = key.identity.size();
  *session = session_with(ssl, key);
  (void)::SSL_set_ex_data(ssl, 0, const_cast<PreSharedKey*>(&key));
  return *session != nullptr ? 1 : 0;
}

int find_key(SSL* ssl, const unsigned char* identity, std::size_t identity_bytes, SSL_SESSION** session) {
  const std::vector<PreSharedKey>& keys = keys_of(ssl);
  const std::string_view wanted(reinterpret_cast<const char*>(identity), identity_bytes);
  const auto key = std::ranges::find(keys, wanted, &PreSharedKey::identity);
  *session = nullptr;
  if (key != keys.end()) {
    *session = session_with(ssl, *key);
    (void)::SSL_set_ex_data(ssl, 0, const_cast<PreSharedKey*>(&*key));
  }
  return 1;
}

int verify_presented_chain(X509_STORE_CTX* check, void* trust) {
  const auto* ssl =
      static_cast<const SSL*>(::X509_STORE_CTX_get_ex_data(check, ::SSL_get_ex_data_X509_STORE_CTX_idx()));
  Verification& verification = *static_cast<Verification*>(::SSL_get_ex_data(ssl, verification_index()));
  const STACK_OF(X509)* sent = ::X509_STORE_CTX_get0_untrusted(check);  // The sender's own certificate comes first.
  std::vector<X509*> chain;
  chain.reserve(static_cast<std::size_t>(std::max(sk_X509_num(sent), 0)));
  for (int at = 0; at < sk_X509_num(sent); ++at) {
    chain.push_back(sk_X509_value(sent, at));
  }
  const SSL_CIPHER* suite = ::SSL_get_pending_cipher(ssl);
  const Purpose of_server =
      suite != nullptr && ::SSL_CIPHER_get_kx_nid(suite) == NID_kx_rsa ? Purpose::decrypting_server : Purpose::server;
  std::optional<Refusal> refusal =
      static_cast<const TrustManager*>(trust)->verify(chain, ::SSL_is_server(ssl) == 1 ? Purpose::client : of_server);
  if (!refusal && verification.host && !is_valid_for_host(chain.front(), *verification.host)) {
    refusal = refusal_for(X509_V_ERR_HOSTNAME_MISMATCH, "it is not valid for \"" + *verification.host + "\"");
  }
  ::ERR_clear_error();
  ::X509_STORE_CTX_set_error(check, refusal ? refusal->code : X509_V_OK);
  verification.refusal = refusal ? refusal->reason : "";
  return refusal ? 0 : 1;
}

int choose_key(SSL* ssl, void* keys) {
  static_cast<const KeyManager*>(keys)->choose(ssl);
  ::ERR_clear_error();
  return 1;
}

}  // namespace

int verification_index() {
  static const int index = ::CRYPTO_get_ex_new_index(CRYPTO_EX_INDEX_SSL, 0, nullptr, nullptr, nullptr, nullptr);
  return index;
}

std::string take_error() {
  const unsigned long code = ::ERR_get_error();
  ::ERR_clear_error();
  const char* reason = ::ERR_reason_error_string(code);
  return code != 0 && reason != nullptr ? reason : "unknown TLS error";
}

PreSharedKey derive_pre_shared_key(std::string_view secret) {
  return {.identity = "quorate-" + bytes_to_hex(hmac_of(secret, "quorate pre-shared key identity").substr(0, 8)),
          .key = hmac_of(secret, "quorate pre-shared key")};
}

bool is_supported_protocol(std::string_view java_name) {
  return version_of(java_name) != 0;
}

bool is_supported_cipher_suite(std::string_view java_name) {
  return openssl_name_of(java_name) != nullptr;
}

Result<ContextPtr> Context::create(const Options& options) {
  ::ERR_clear_error();
  const std::shared_ptr<Context> context(new Context);
  SSL_CTX* native = context->native_ = ::SSL_CTX_new(::TLS_method());
  if (native == nullptr) {
    return failure(ErrorCode::io, "cannot initialise TLS: " + take_error());
  }
  (void)SSL_CTX_set_app_data(native, context.get());
  // No resumption: every connection proves its certificate against the present trust store. The end of a connection
  // without close_notify is an ordinary end, because the protocols above have their own framing.
  (void)::SSL_CTX_set_options(native, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION |
                                          SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_IGNORE_UNEXPECTED_EOF);
  (void)SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  (void)::SSL_CTX_set_num_tickets(native, 0);
  (void)::SSL_CTX_set_session_id_context(native, octets_of(session_context), session_context.size());
  (void)SSL_CTX_set_mode(native, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  (void)SSL_CTX_set_max_cert_list(native, certificate_chain_bytes_max);
  (void)SSL_CTX_set_dh_auto(native, 1);
  context->client_auth_ = options.client_auth;
  if (!options.pre_shared_keys.empty()) {
    context->client_auth_ = ClientAuth::need;  // Otherwise a client without the key could connect unauthenticated.
    context->pre_shared_keys_ = options.pre_shared_keys;
    ::SSL_CTX_set_psk_use_session_callback(native, offer_key);
    ::SSL_CTX_set_psk_find_session_callback(native, find_key);
  }
  Result<void> done = limit_protocols(native, options);
  if (done) {
    done = context->use_stores(options);
  }
  if (!done) {
    return std::unexpected(done.error());
  }
  return ContextPtr(context);
}

Context::Context() : keys_(std::make_unique<KeyManager>()), trust_(std::make_unique<TrustManager>()) {}

Context::~Context() {
  ::SSL_CTX_free(native_);
}

Result<void> Context::use_stores(const Options& options) {
  // OpenSSL accepts SHA-1 only at security level 0. KeyManager and TrustManager still refuse anything weaker.
  ::SSL_CTX_set_security_level(native_,
                               options.allows_weak_algorithms ? 0 : std::max(::SSL_CTX_get_security_level(native_), 2));
  Result<void> done = keys_->load(options, native_);
  if (done) {
    done = trust_->load(options);
  }
  ::SSL_CTX_set_cert_cb(native_, choose_key, keys_.get());
  ::SSL_CTX_set_cert_verify_callback(native_, verify_presented_chain, trust_.get());
  trust_->announce_issuers(native_);
  ::ERR_clear_error();
  return done;
}

std::optional<std::int64_t> Context::key_expiry() const {
  return keys_->expiry();
}

std::optional<std::int64_t> Context::trust_expiry() const {
  return trust_->expiry();
}

std::vector<std::string> Context::warnings() const {
  std::vector<std::string> all = keys_->warnings();
  std::ranges::move(trust_->warnings(), std::back_inserter(all));
  ::ERR_clear_error();
  return all;
}

}  // namespace quorate::net::tls
