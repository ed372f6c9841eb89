#include "programs/server/config/tls_config.hpp"

#include <algorithm>
#include <utility>

#include "programs/server/config/config.hpp"
#include "programs/server/config/config_values.hpp"
#include "support/base/text.hpp"

namespace quorate::server {

namespace {

class TlsGroupReader {
 public:
  TlsGroupReader(const std::string& prefix, const GivenValues& values, std::vector<Finding>& findings)
      : prefix_(prefix), values_(values), findings_(findings) {}

  TlsConfig read(const std::string& needed_by, TlsRole role, std::string_view demanded_by) {
    TlsConfig config;
    config.prefix = prefix_;
    if (role == TlsRole::connecting && !text("client.keyStore.location").empty()) {
      config.key_store_name = "client.keyStore";
    } else if (role == TlsRole::accepting && !text("server.trustStore.location").empty()) {
      config.trust_store_name = "server.trustStore";
    }
    config.key_store = store(config.key_store_name);
    config.trust_store = store(config.trust_store_name);
    config.client_auth = client_auth();
    if (!demanded_by.empty()) {
      config.client_auth = values_.is_true(demanded_by) ? net::tls::ClientAuth::need : net::tls::ClientAuth::none;
    }
    config.protocols = protocols();
    config.cipher_suites = supported("ciphersuites", net::tls::is_supported_cipher_suite);
    config.checks_revocation = is_asked_for("crl");
    config.allows_weak_algorithms = is_asked_for("allowWeakAlgorithms");
    config.verifies_server_host = lower(text("hostnameVerification")) != "false";
    config.verifies_client_host = config.verifies_server_host && is_asked_for("clientHostnameVerification");
    config.reloads_on_change = values_.is_true(prefix_ == "ssl." ? "client.certReload" : "sslQuorumReloadCertFiles");
    config.detection_timeout_ms =
        static_cast<std::int32_t>(values_.number(prefix_ + "handshakeDetectionTimeoutMillis"));
    if (config.key_store.path.empty()) {
      findings_.push_back({Finding::Severity::error, values_.origin_of(needed_by),
                           needed_by + " needs a key and a certificate; set " + prefix_ + "keyStore.location"});
    } else if (config.trust_store.path.empty() && role == TlsRole::accepting) {
      trust_nobody(needed_by, demanded_by, config);
    } else if (config.trust_store.path.empty()) {
      findings_.push_back({Finding::Severity::warning, values_.origin_of(needed_by),
                           prefix_ + "trustStore.location is not set, so certificates of all of the system's "
                                     "authorities are accepted"});
    }
    if (is_asked_for("ocsp")) {
      report(Finding::Severity::error, "ocsp",
             "OCSP is not supported; remove the line, or use " + prefix_ + "crl with revocation lists");
    }
    if (!text("context.supplier.class").empty()) {
      report(Finding::Severity::error, "context.supplier.class",
             "Java classes cannot be loaded; use a key store and a trust store instead");
    }
    return config;
  }

 private:
  [[nodiscard]] std::string text(const std::string& key) const { return values_.text(prefix_ + key); }
  [[nodiscard]] bool is_asked_for(const std::string& key) const { return values_.is_true(prefix_ + key); }

  void report(Finding::Severity severity, const std::string& key, const std::string& problem) {
    findings_.push_back({severity, values_.origin_of(prefix_ + key), prefix_ + key + ": " + problem});
  }

  // Anybody can get a certificate from one of the system's authorities, so those never vouch for a client (S-705).
  void trust_nobody(const std::string& needed_by, std::string_view demanded_by, TlsConfig& config) {
    const std::string location = prefix_ + "trustStore.location";
    if (config.client_auth == net::tls::ClientAuth::need) {
      const std::string way_out =
          demanded_by.empty() ? prefix_ + "clientAuth=none" : std::string(demanded_by) + "=false";
      findings_.push_back({Finding::Severity::error, values_.origin_of(needed_by),
                           needed_by + " requires client certificates, but no authority is trusted; set " + location +
                               ", or " + way_out + " to ask for no certificate"});
    } else if (config.client_auth == net::tls::ClientAuth::want) {
      config.client_auth = net::tls::ClientAuth::none;
      report(Finding::Severity::warning, "clientAuth",
             "no client is asked for a certificate, because " + location + " is not set");
    }
  }

  // The type is only checked: the format is recognised by the content, as Java does for JKS and PKCS12.
  auth::StoreFile store(const std::string& name) {
    const std::string type = lower(text(name + ".type"));
    if (!type.empty() && type != "pem" && type != "pkcs12" && type != "jks") {
      report(Finding::Severity::error, name + ".type",
             "\"" + text(name + ".type") + "\" is not supported; convert the store to PEM, PKCS12 or JKS");
    }
    return {.path = text(name + ".location"),
            .password = text(name + ".password"),
            .password_path = text(name + ".passwordPath")};
  }

  net::tls::ClientAuth client_auth() {
    const std::string value = lower(text("clientAuth"));
    if (value == "none" || value == "want") {
      return value == "none" ? net::tls::ClientAuth::none : net::tls::ClientAuth::want;
    }
    if (value != "need" && !value.empty()) {
      report(Finding::Severity::error, "clientAuth", "\"" + text("clientAuth") + "\" is not need, want or none");
    }
    return net::tls::ClientAuth::need;
  }

  std::vector<std::string> protocols() {
    if (!text("enabledProtocols").empty()) {
      return supported("enabledProtocols", net::tls::is_supported_protocol);
    }
    return text("protocol") == "TLS" ? std::vector<std::string>()
                                     : supported("protocol", net::tls::is_supported_protocol);
  }

  // Drops the unsupported names from a list. That only makes it stricter, so it is an error only if no name remains.
  std::vector<std::string> supported(const std::string& key, bool (*is_supported)(std::string_view)) {
    std::vector<std::string> names;
    std::string others;
    for (std::string& name : split_list(text(key))) {
      if (is_supported(name)) {
        names.push_back(std::move(name));
      } else if (name != "TLS_EMPTY_RENEGOTIATION_INFO_SCSV") {
        append_item(others, name);
      }
    }
    if (names.empty() && !text(key).empty()) {
      report(Finding::Severity::error, key,
             "nothing in \"" + text(key) + "\" is supported; use " +
                 (key == "ciphersuites" ? "Java's names, such as TLS_AES_128_GCM_SHA256" : "TLSv1.2 or TLSv1.3"));
    } else if (!others.empty()) {
      report(Finding::Severity::warning, key, "not supported and left out: " + others);
    }
    return names;
  }

  const std::string& prefix_;
  const GivenValues& values_;
  std::vector<Finding>& findings_;
};

}  // namespace

TlsConfig read_tls_config(const std::string& prefix, const std::string& needed_by, const GivenValues& values,
                          std::vector<Finding>& findings, TlsRole role, std::string_view demanded_by) {
  return TlsGroupReader(prefix, values, findings).read(needed_by, role, demanded_by);
}

Result<net::tls::ContextPtr> load_tls_context(const TlsConfig& config) {
  Result<std::string> key = auth::load_key_store(config.key_store);
  if (!key) {
    return failure(ErrorCode::invalid, config.prefix + config.key_store_name + ": " + key.error().message);
  }
  Result<std::string> trust = auth::load_trust_store(config.trust_store);
  if (!trust) {
    return failure(ErrorCode::invalid, config.prefix + config.trust_store_name + ": " + trust.error().message);
  }
  Result<net::tls::ContextPtr> context =
      net::tls::Context::create({.key_pem = std::move(*key),
                                 .trust_pem = std::move(*trust),
                                 .pre_shared_keys = {},
                                 .client_auth = config.client_auth,
                                 .checks_revocation = config.checks_revocation,
                                 .protocols = config.protocols,
                                 .cipher_suites = config.cipher_suites,
                                 .allows_weak_algorithms = config.allows_weak_algorithms,
                                 .weak_algorithms_setting = config.prefix + "allowWeakAlgorithms=true"});
  if (!context) {
    return failure(ErrorCode::invalid, config.prefix + "*: " + context.error().message);
  }
  return context;
}

std::vector<std::string> tls_store_warnings(const TlsConfig& config, const net::tls::Context& context) {
  constexpr std::size_t lines_max = 10;  // A copy of the system's CA bundle may hold many expired certificates.
  std::vector<std::string> lines = context.warnings();
  if (lines.size() > lines_max) {
    const std::size_t more = lines.size() - lines_max;
    lines.resize(lines_max);
    lines.push_back(std::to_string(more) + " more warnings about certificates are not shown");
  }
  for (std::string& line : lines) {
    line.insert(0, config.prefix + "*: ");
  }
  const Result<auth::StoreContent> trust = auth::read_store(config.trust_store);
  if (const std::size_t count = trust ? auth::count_untrusted_authorities(*trust) : 0; count > 0) {
    lines.push_back(config.prefix + config.trust_store_name + ": " + config.trust_store.path + " has " +
                    std::to_string(count) + (count == 1 ? " authority that is" : " authorities that are") +
                    " not trusted, because a key's chain is no trusted entry; to trust an authority, add it with "
                    "keytool -importcert");
  }
  return lines;
}

void check_tls_stores(const TlsConfig& config, std::vector<Finding>& findings) {
  if (config.key_store.path.empty()) {
    return;  // read_tls_config() has reported it.
  }
  const Result<net::tls::ContextPtr> context = load_tls_context(config);
  if (!context) {
    findings.push_back({Finding::Severity::error, "TLS", context.error().message});
    return;
  }
  for (std::string& line : tls_store_warnings(config, **context)) {
    // The peer port and the admin port share their stores.
    if (std::ranges::find(findings, line, &Finding::text) == findings.end()) {
      findings.push_back({Finding::Severity::warning, "TLS", std::move(line)});
    }
  }
}

}  // namespace quorate::server
