#include "programs/cli/shell/zkcli_options.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <fmt/format.h>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "programs/cli/input/input_file.hpp"
#include "programs/server/config/properties.hpp"
#include "support/base/text.hpp"

namespace quorate::cli::shell {

namespace {

// The properties of a client configuration file. mistake() describes the first one that is invalid or unsupported.
class ClientProperties {
 public:
  explicit ClientProperties(const std::vector<server::Property>& lines) {
    for (const server::Property& line : lines) {
      values_[line.key] = line.value;
    }
  }

  void apply(zk::Options& options) {
    options.tls.enabled = boolean("zookeeper.client.secure", false) || options.tls.enabled;
    if (options.tls.enabled) {
      apply_tls(options.tls);
    }
    apply_sasl(options.sasl);
    options.max_request_bytes = std::max(options.max_request_bytes, number("jute.maxbuffer"));
    if (const std::size_t timeout_ms = number("zookeeper.request.timeout"); timeout_ms > 0) {
      options.call_timeout = zk::Duration(timeout_ms);
    }
  }

  [[nodiscard]] const std::string& mistake() const { return mistake_; }

 private:
  void apply_tls(zk::TlsOptions& tls) {
    if (tls.key_store.empty()) {
      const std::string store = text("zookeeper.ssl.client.keyStore.location").empty()
                                    ? "zookeeper.ssl.keyStore"
                                    : "zookeeper.ssl.client.keyStore";
      tls.key_store = text(store + ".location");
      tls.key_store_password = text(store + ".password");
      fill(tls.key_store_password_file, store + ".passwordPath");
    }
    if (tls.trust_store.empty()) {
      tls.trust_store = text("zookeeper.ssl.trustStore.location");
      tls.trust_store_password = text("zookeeper.ssl.trustStore.password");
      fill(tls.trust_store_password_file, "zookeeper.ssl.trustStore.passwordPath");
    }
    if (tls.trust_store
            .empty()) {  // Java's client then trusts the JVM's store, and not all of the system's authorities.
      tls.trust_store = text("javax.net.ssl.trustStore");
      tls.trust_store_password = text("javax.net.ssl.trustStorePassword");
    }
    tls.verify_host = boolean("zookeeper.ssl.hostnameVerification", true) && tls.verify_host;
    tls.protocols = list("zookeeper.ssl.enabledProtocols");
    tls.cipher_suites = list("zookeeper.ssl.ciphersuites");
    for (const char* key : {"zookeeper.ssl.crl", "zookeeper.ssl.ocsp"}) {
      if (boolean(key, false)) {
        refuse(key, "is not supported; remove it");
      }
    }
    if (!text("zookeeper.ssl.context.supplier.class").empty()) {
      refuse("zookeeper.ssl.context.supplier.class", "is not supported; name the key store and the trust store");
    }
  }

  void apply_sasl(zk::SaslOptions& sasl) {
    if (const std::string jaas = text("java.security.auth.login.config");
        !jaas.empty() && sasl.mechanism == zk::SaslOptions::Mechanism::none && boolean("zookeeper.sasl.client", true)) {
      const std::string section = text("zookeeper.sasl.clientconfig");
      zk::Result<zk::SaslOptions> login = zk::sasl_from_jaas(jaas, section.empty() ? "Client" : section);
      if (login) {
        sasl = std::move(*login);
      } else {
        refuse("java.security.auth.login.config", "cannot be used: " + login.error().message);
      }
    }
    std::string service = text("zookeeper.server.principal");
    fill(service, "zookeeper.sasl.client.username");
    if (!service.empty() && sasl.service == zk::SaslOptions{}.service) {
      sasl.service = service.substr(0, service.find('@'));
    }
  }

  [[nodiscard]] std::string text(std::string_view key) const {
    const auto found = values_.find(key);
    return found == values_.end() ? "" : found->second;
  }

  void fill(std::string& value, std::string_view key) const { value = value.empty() ? text(key) : value; }

  [[nodiscard]] std::vector<std::string> list(std::string_view key) const {
    std::string value = text(key);
    std::erase(value, ' ');
    const std::vector<std::string_view> names = split_nonempty(value, ',');
    return {names.begin(), names.end()};
  }

  // Accepts only true and false. Java treats anything else as false, so a typo could silently turn off security.
  bool boolean(std::string_view key, bool otherwise) {
    const std::string value = lower(text(key));
    if (!value.empty() && value != "true" && value != "false") {
      refuse(key, "must be true or false");
    }
    return value.empty() ? otherwise : value == "true";
  }

  std::size_t number(std::string_view key) {
    const std::string value = text(key);
    const std::int32_t read =
        (value.starts_with("0x") ? parse_number<std::int32_t>(value.substr(2), 16) : parse_number<std::int32_t>(value))
            .value_or(value.empty() ? 0 : -1);
    if (read < 0) {
      refuse(key, "must be a number from 0 to 2147483647");
    }
    return static_cast<std::size_t>(std::max(read, 0));
  }

  void refuse(std::string_view key, std::string_view why) {
    mistake_ = mistake_.empty() ? fmt::format("{} {}", key, why) : mistake_;
  }

  std::map<std::string, std::string, std::less<>> values_;
  std::string mistake_;
};

}  // namespace

std::string_view own_flag_for(std::string_view word) {
  using Spelling = std::pair<std::string_view, std::string_view>;
  static constexpr auto spellings = std::to_array<Spelling>({{"-server", "--server"},
                                                             {"-timeout", "--session-timeout"},
                                                             {"-waitforconnection", "--wait-for-connection"},
                                                             {"-client-configuration", "--client-configuration"}});
  const auto* const found = std::ranges::find(spellings, word, &Spelling::first);
  return found == spellings.end() ? word : found->second;
}

zk::Result<zk::Options> with_client_configuration(const ConnectionOptions& connection, const std::string& file) {
  constexpr std::size_t file_bytes_max = 1U << 20;
  const zk::Result<ClusterTarget> target = ClusterTarget::find(connection);
  if (!target) {
    return std::unexpected(target.error());
  }
  const Result<std::string> text = file.empty() ? std::string() : read_text_file(file, file_bytes_max);
  const auto lines = text ? server::parse_properties(*text) : std::unexpected(text.error());
  if (!lines) {
    return zk::error(zk::Code::bad_arguments, "the client configuration: " + lines.error().message);
  }
  zk::Options options = target->client_options();
  ClientProperties properties(*lines);
  properties.apply(options);
  if (!properties.mistake().empty()) {
    return zk::error(zk::Code::bad_arguments, fmt::format("{}: {}", file, properties.mistake()));
  }
  return options;
}

}  // namespace quorate::cli::shell
