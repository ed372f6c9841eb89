#include "programs/server/config/admin_config.hpp"

#include <utility>

#include "programs/server/config/config.hpp"
#include "programs/server/config/config_values.hpp"
#include "replicated_log/formats/server_line.hpp"
#include "support/base/text.hpp"
#include "support/net/address.hpp"

namespace quorate::server {

namespace {

constexpr std::string_view metrics_tls_prefix = "metricsProvider.ssl.";

class AdminConfigReader {
 public:
  AdminConfigReader(const GivenValues& values, std::vector<Finding>& findings) : values_(values), findings_(findings) {}

  AdminConfig read() {
    if (lower(values_.text("admin.enableServer")) != "false") {
      read_admin_port();
    }
    read_metrics_ports();
    const std::int64_t idle_ms = values_.number("admin.idleTimeout");
    config_.idle_ms = idle_ms == 0 ? INT32_MAX : idle_ms;
    config_.x509_super_user = values_.text("X509AuthenticationProvider.superUser");
    config_.is_snapshot_enabled = values_.is_true("admin.snapshot.enabled");
    config_.has_console = values_.is_true("admin.enableConsole");
    config_.allows_anonymous_reads = values_.is_true("admin.anonymousReads");
    config_.console_hosts = split_list(values_.text("admin.consoleHosts"));
    for (const std::string& host : config_.console_hosts) {
      if (host.find_first_of(":/* ") != std::string::npos) {
        report(Finding::Severity::warning, "admin.consoleHosts",
               ": '" + host + "' matches nothing; write a host name without a scheme, a port or a wildcard");
      }
    }
    read_cluster_label();
    config_.rate_limit_ms = values_.number("admin.rateLimiterIntervalInMS");
    return std::move(config_);
  }

 private:
  using Security = HttpPortConfig::Security;

  void report(Finding::Severity severity, const std::string& key, const std::string& text) {
    findings_.push_back(Finding{.severity = severity, .origin = values_.origin_of(key), .text = key + text});
  }
  [[nodiscard]] bool is_given(const char* key) const { return values_.find(key) != nullptr; }

  void read_cluster_label() {
    constexpr std::size_t name_bytes_max = 64;
    constexpr std::string_view colors =
        "red=#c2303a\norange=#d9730d\nyellow=#f2c12e\ngreen=#167a48\nblue=#2f5fd0\npurple=#7c3fc4\ngray=#5d677a\ngrey=#"
        "5d677a\n";
    config_.cluster_name = values_.text("admin.clusterName");
    if (config_.cluster_name.size() > name_bytes_max) {
      config_.cluster_name.resize(name_bytes_max);
      report(Finding::Severity::warning, "admin.clusterName", " is cut off after 64 bytes");
    }
    const std::string color = lower(values_.text("admin.clusterColor"));
    const bool is_code = color.size() == 7 && color.starts_with('#') && hex_to_bytes(color.substr(1));
    config_.cluster_color = is_code ? color : std::string(value_after(colors, color + "="));
    if (!color.empty() && config_.cluster_color.empty()) {
      report(Finding::Severity::warning, "admin.clusterColor",
             " is ignored; write red, orange, yellow, green, blue, purple, gray, or a code such as #c2303a");
    }
  }

  HttpPortConfig& add_port(const char* host_key, const char* port_key, Security security) {
    const std::string host = formats::without_brackets(values_.text(host_key));
    config_.ports.push_back({.setting = port_key,
                             .host = formats::is_wildcard(host) ? "" : host,
                             .port = static_cast<std::uint16_t>(values_.number(port_key)),
                             .security = security,
                             .is_configured = values_.find(port_key) != nullptr});
    return config_.ports.back();
  }

  void use_tls(const std::string& needed_by) {
    if (!config_.tls) {
      TlsConfig tls =
          read_tls_config("ssl.quorum.", needed_by, values_, findings_, TlsRole::accepting, "admin.needClientAuth");
      if (tls.client_auth == net::tls::ClientAuth::none && values_.is_true("admin.wantClientAuth")) {
        std::vector<Finding> of_client_port;
        const TlsConfig client_port = read_tls_config("ssl.", needed_by, values_, of_client_port);
        tls.trust_store = client_port.trust_store;
        tls.trust_store_name = client_port.trust_store_name;
        tls.client_auth = tls.trust_store.path.empty() ? net::tls::ClientAuth::none : net::tls::ClientAuth::want;
      }
      config_.tls = std::move(tls);
    }
  }

  Security read_admin_security() {
    const bool needs_certificate = values_.is_true("admin.needClientAuth");
    if (values_.is_true("admin.forceHttps")) {
      use_tls("admin.forceHttps");
      return Security::tls;
    }
    if (values_.is_true("admin.portUnification") && is_given("ssl.quorum.keyStore.location")) {
      use_tls("admin.portUnification");
      if (needs_certificate) {
        report(Finding::Severity::warning, "admin.needClientAuth",
               " applies to HTTPS only, and plain HTTP is still accepted; add admin.forceHttps=true");
      }
      return Security::both;
    }
    if (needs_certificate) {
      report(Finding::Severity::error, "admin.needClientAuth",
             " needs HTTPS: add admin.forceHttps=true and ssl.quorum.keyStore.location");
    } else if (values_.is_true("admin.portUnification")) {
      report(Finding::Severity::warning, "admin.portUnification",
             " has no effect without ssl.quorum.keyStore.location: only plain HTTP is accepted");
    }
    return Security::plaintext;
  }

  void read_admin_port() {
    HttpPortConfig& port = add_port("admin.serverAddress", "admin.serverPort", read_admin_security());
    port.has_commands = true;
    if (values_.is_true("admin.wantClientAuth") &&
        (!config_.tls || config_.tls->client_auth == net::tls::ClientAuth::none)) {
      report(Finding::Severity::warning, "admin.wantClientAuth",
             " has no effect without admin.forceHttps=true and ssl.trustStore.location");
    }
    if (values_.text("admin.serverAddress").empty()) {
      port.host = "127.0.0.1";  // An empty value, as from an unset template variable, must not expose the port.
    }
    if (is_beyond_loopback(port.host) && !is_given("admin.anonymousReads")) {
      report(
          Finding::Severity::note, "admin.serverAddress",
          " gives other machines the probes, metrics and status commands. For znodes and sessions they need a login; "
          "see admin.anonymousReads");
    }
    if (values_.number("admin.serverPort") < 0) {  // It asks for no port, so the default must not take its place.
      report(Finding::Severity::error, "admin.serverPort",
             " is negative; to open no admin port, add admin.enableServer=false");
    }
    std::string path = values_.text("admin.commandURL");
    path.erase(path.find_last_not_of('/') + 1);
    if (path.starts_with('/') && !path.contains('*')) {
      config_.command_path = path;
    } else {
      report(Finding::Severity::warning, "admin.commandURL", " is not a path such as /commands; /commands is used");
    }
  }

  void read_metrics_ports() {
    const std::string provider = values_.text("metricsProvider.className");
    const bool is_prometheus = provider.ends_with("PrometheusMetricsProvider");
    if (!provider.empty() && !is_prometheus) {
      if (!provider.ends_with("DefaultMetricsProvider") && !provider.ends_with("NullMetricsProvider")) {
        report(Finding::Severity::warning, "metricsProvider.className",
               " has no effect: Java classes cannot be loaded, and only PrometheusMetricsProvider is built in");
      }
      return;
    }
    const std::string asking = key_that_asks_for_metrics_tls();
    if (is_given("metricsProvider.httpsPort")) {
      if (asking.empty()) {
        use_tls("metricsProvider.httpsPort");
      } else {
        read_metrics_tls();
      }
      add_port("metricsProvider.httpHost", "metricsProvider.httpsPort", Security::tls);
    }
    if (is_given("metricsProvider.httpPort") || (is_prometheus && !is_given("metricsProvider.httpsPort"))) {
      add_port("metricsProvider.httpHost", "metricsProvider.httpPort", Security::plaintext);
      if (!asking.empty() && config_.metrics_tls) {
        report(Finding::Severity::warning, "metricsProvider.httpPort",
               " serves the metrics without TLS, beside metricsProvider.httpsPort");
      } else if (!asking.empty()) {
        report(Finding::Severity::error, asking,
               " asks for TLS, but the metrics port has none; set metricsProvider.httpsPort, or remove the line");
      }
    } else if (!asking.empty() && !config_.metrics_tls) {
      report(Finding::Severity::warning, asking, " has no effect without metricsProvider.httpsPort");
    }
  }

  // Returns the first metricsProvider.ssl key that requests protection, or "" if none does.
  [[nodiscard]] std::string key_that_asks_for_metrics_tls() const {
    for (const Setting& setting : settings()) {
      const GivenValue* const given = values_.find(setting);
      if (setting.name.starts_with(metrics_tls_prefix) && setting.protection != Protection::none && given != nullptr &&
          !given->text.empty() && given->text != "false") {
        return std::string(setting.name);
      }
    }
    return {};
  }

  // The metricsProvider.ssl.* keys mirror some of the ssl.* keys, so they are renamed and passed to read_tls_config().
  void read_metrics_tls() {
    constexpr std::string_view family = "metricsProvider.";
    GivenValues group;
    for (const Setting& setting : settings()) {
      const GivenValue* const given = values_.find(setting);
      if (given != nullptr && setting.name.starts_with(metrics_tls_prefix)) {
        if (const Setting* counterpart = find_setting(setting.name.substr(family.size()))) {
          group.set(*counterpart, *given);
        }
      }
    }
    const bool has_trust_store = !values_.text("metricsProvider.ssl.trustStore.location").empty();
    const bool is_needed = values_.is_true("metricsProvider.ssl.need.client.auth");
    const bool is_wanted = values_.is_true("metricsProvider.ssl.want.client.auth");
    const char* const client_auth = !has_trust_store ? "none" : is_needed ? "need" : is_wanted ? "want" : "none";
    group.set("ssl.clientAuth", {.text = client_auth, .origin = values_.origin_of("metricsProvider.httpsPort")});
    group.set("metricsProvider.httpsPort", *values_.find("metricsProvider.httpsPort"));
    std::vector<Finding> findings;
    TlsConfig tls = read_tls_config("ssl.", "metricsProvider.httpsPort", group, findings);
    tls.prefix = metrics_tls_prefix;
    config_.metrics_tls = std::move(tls);
    for (Finding& finding : findings) {
      if (const std::size_t at = finding.text.find("ssl."); at != std::string::npos) {
        finding.text.insert(at, family);
      }
      findings_.push_back(std::move(finding));
    }
    if (is_needed && !has_trust_store) {
      report(Finding::Severity::error, "metricsProvider.httpsPort",
             " requires client certificates; set metricsProvider.ssl.trustStore.location, or "
             "metricsProvider.ssl.need.client.auth=false");
    }
  }

  const GivenValues& values_;
  std::vector<Finding>& findings_;
  AdminConfig config_;
};

}  // namespace

bool is_beyond_loopback(const std::string& host) {
  const std::optional<net::Address> address = net::parse_address(host, 0);
  return address ? !address->is_loopback() : lower(host) != "localhost";
}

AdminConfig read_admin_config(const GivenValues& values, std::vector<Finding>& findings) {
  return AdminConfigReader(values, findings).read();
}

}  // namespace quorate::server
