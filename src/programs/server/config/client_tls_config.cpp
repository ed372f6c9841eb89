#include "programs/server/config/client_tls_config.hpp"

#include <memory>
#include <utility>

#include "programs/server/config/config_values.hpp"
#include "replicated_log/formats/server_line.hpp"

namespace quorate::server {

namespace {

constexpr const char* x509_super_user_key = "X509AuthenticationProvider.superUser";

// Unused TLS keys are only a warning, because ZooKeeper also starts with them and they weaken no protection.
void warn_of_unused_tls_keys(const GivenValues& values, ConfigReading& reading) {
  for (const Setting& setting : settings()) {
    const bool is_of_client_tls = (setting.name.starts_with("ssl.") && !setting.name.starts_with("ssl.quorum.")) ||
                                  setting.name == "secureClientPortAddress";
    if (const GivenValue* given = values.find(setting); is_of_client_tls && given != nullptr && !given->text.empty()) {
      reading.warn(given->origin, std::string(setting.name) +
                                      " has no effect: TLS for clients needs secureClientPort or "
                                      "client.portUnification=true");
      return;
    }
  }
}

void check_client_tls(const GivenValues& values, const ClientTlsConfig& config, ConfigReading& reading) {
  const auto report = [&](Finding::Severity severity, const char* key, const std::string& text) {
    reading.findings.push_back({severity, values.origin_of(key), key + text});
  };
  if (config.is_unified && !reading.config.has_plain_port) {
    report(Finding::Severity::warning, "client.portUnification", " has no effect without clientPort");
  }
  if (reading.config.has_plain_port && config.port != 0 && config.port == values.number("clientPort") &&
      may_be_one_host(values.text("clientPortAddress"), values.text("secureClientPortAddress"))) {
    report(Finding::Severity::error, "secureClientPort",
           " is the same as clientPort; for both on one port, replace it with client.portUnification=true");
  }
  if (const std::string provider = values.text("ssl.authProvider"); !provider.empty() && provider != "x509") {
    report(Finding::Severity::error, "ssl.authProvider", ": only x509 is supported; Java classes cannot be loaded");
  }
  if (!config.super_user.empty() && config.tls.client_auth == net::tls::ClientAuth::none) {
    report(Finding::Severity::warning, x509_super_user_key, " matches no client with ssl.clientAuth=none");
  }
  if (config.tls.verifies_client_host && config.tls.client_auth == net::tls::ClientAuth::none) {
    report(Finding::Severity::warning, "ssl.clientHostnameVerification", " has no effect with ssl.clientAuth=none");
  }
}

}  // namespace

void read_client_tls(const GivenValues& values, bool from_file, ConfigReading& reading) {
  auto config = std::make_shared<ClientTlsConfig>();
  config->port = static_cast<std::uint16_t>(values.number("secureClientPort"));
  config->is_unified = values.is_true("client.portUnification");
  if (config->port == 0 && !config->is_unified) {
    warn_of_unused_tls_keys(values, reading);
    return;
  }
  // ZooKeeper treats clientPort=0 as no port, and configurations use that to turn plaintext off.
  reading.config.has_plain_port =
      config->port == 0 || (values.find("clientPort") != nullptr && values.number("clientPort") != 0);
  config->listen_host = formats::without_brackets(values.text("secureClientPortAddress"));
  if (config->listen_host.empty()) {
    config->listen_host = from_file ? "" : "127.0.0.1";
  } else if (formats::is_wildcard(config->listen_host)) {
    config->listen_host.clear();
  }
  config->tls = read_tls_config("ssl.", config->port != 0 ? "secureClientPort" : "client.portUnification", values,
                                reading.findings);
  config->super_user = values.text(x509_super_user_key);
  if (const std::int64_t limit = values.number("outstandingHandshake.limit"); limit > 0) {
    config->handshakes_max = static_cast<std::size_t>(limit);
  }
  check_client_tls(values, *config, reading);
  reading.config.client_tls = std::move(config);
}

}  // namespace quorate::server
