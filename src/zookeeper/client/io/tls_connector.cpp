#include "zookeeper/client/io/tls_connector.hpp"

#include <utility>

#include "support/base/text_encoding.hpp"
#include "support/net/tls/session.hpp"

namespace quorate::client {

namespace {

Result<void> check_tls_names(const zk::TlsOptions& options) {
  for (const std::string& protocol : options.protocols) {
    if (!net::tls::is_supported_protocol(protocol)) {
      return failure(ErrorCode::invalid, "the TLS protocol \"" + protocol + "\" is not TLSv1.2 or TLSv1.3");
    }
  }
  for (const std::string& suite : options.cipher_suites) {
    if (!net::tls::is_supported_cipher_suite(suite)) {
      return failure(ErrorCode::invalid, "the cipher suite \"" + suite + "\" is not supported");
    }
  }
  if (!options.certificate.empty() && options.key_store.empty()) {
    return failure(ErrorCode::invalid, "the certificate " + options.certificate + " needs a key store with its key");
  }
  return {};
}

}  // namespace

Result<std::shared_ptr<TlsConnector>> TlsConnector::open(const zk::TlsOptions& options) {
  if (!options.enabled) {
    if (!options.trust_store.empty() || !options.key_store.empty() || !options.certificate.empty()) {
      return failure(ErrorCode::invalid, "a TLS store is set, but tls.enabled is false");
    }
    return nullptr;
  }
  auto connector = std::make_shared<TlsConnector>();
  connector->options_ = options;
  Result<void> done = check_tls_names(options);
  if (done) {
    done = connector->load();
  }
  if (!done) {
    return std::unexpected(done.error());
  }
  return connector;
}

void TlsConnector::refresh() {
  (void)load();
}

Result<void> TlsConnector::load() {
  std::vector<auth::StoreContent> present;
  for (const auth::StoreFile& file :
       {auth::StoreFile{options_.trust_store, options_.trust_store_password, options_.trust_store_password_file},
        auth::StoreFile{options_.key_store, options_.key_store_password, options_.key_store_password_file},
        auth::StoreFile{options_.certificate, "", ""}}) {
    Result<auth::StoreContent> content = file.path.empty() ? auth::StoreContent{} : auth::read_store(file);
    if (!content) {
      return std::unexpected(content.error());
    }
    present.push_back(std::move(*content));
  }
  if (std::exchange(seen_, present) == present) {
    return {};
  }
  const Result<std::string> trust =
      options_.trust_store.empty() ? std::string() : auth::decode_trust_store(present[0].bytes, present[0].password);
  if (!trust) {
    return failure(ErrorCode::invalid, options_.trust_store + " " + trust.error().message);
  }
  // The key file and the certificate file may differ in text encoding, so each is decoded separately. If one is
  // malformed, decode_key_store() reports the key or certificate as missing.
  const auto text_of = [](const auth::StoreContent& file) { return decode_text(file.bytes).value_or(file.bytes); };
  const std::string joined =
      options_.certificate.empty() ? present[1].bytes : text_of(present[1]) + "\n" + text_of(present[2]);
  const Result<std::string> key =
      options_.key_store.empty() ? std::string() : auth::decode_key_store(joined, present[1].password);
  if (!key) {
    return failure(ErrorCode::invalid, options_.key_store + " " + key.error().message);
  }
  Result<net::tls::ContextPtr> context = net::tls::Context::create(
      {.key_pem = *key,
       .trust_pem = *trust,
       .pre_shared_keys = {},
       .protocols = options_.protocols,
       .cipher_suites = options_.cipher_suites,
       .allows_weak_algorithms = options_.allow_weak_algorithms,
       .weak_algorithms_setting = "--tls-allow-weak-algorithms (TlsOptions::allow_weak_algorithms)"});
  if (!context) {
    return std::unexpected(context.error());
  }
  context_ = std::move(*context);
  return {};
}

void TlsConnector::attach(net::Stream& stream, const std::string& host) const {
  net::tls::connect(stream, context_, options_.server_name.empty() ? host : options_.server_name, options_.verify_host);
}

Result<bool> establish_stream(net::Stream& stream) {
  if (const Result<void> outcome = stream.connect_outcome(); !outcome) {
    return std::unexpected(outcome.error());
  }
  if (!stream.is_encrypted()) {
    return true;
  }
  Result<bool> done = net::tls::handshake(stream);
  if (!done) {
    return failure(ErrorCode::unsupported, "TLS handshake failed: " + done.error().message);
  }
  return done;
}

std::string describe_end(const net::Stream& stream, const net::Transfer& end) {
  if (const std::string reason = net::tls::failure_of(stream); !reason.empty()) {
    return "TLS failed: " + reason;
  }
  return end.broken ? "the connection broke" : "the server closed the connection";
}

}  // namespace quorate::client
