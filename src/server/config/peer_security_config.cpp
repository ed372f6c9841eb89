#include "server/config/peer_security_config.hpp"

#include <fmt/format.h>
#include <memory>
#include <utility>

#include "auth/jaas.hpp"
#include "server/config/config.hpp"
#include "server/config/config_values.hpp"

namespace quorate::server {

namespace {

Result<void> check_peer_sasl(const PeerSaslConfig& config) {
  Result<auth::SaslExchange> login = auth::SaslExchange::initiate(config.login);
  const Result<std::string> begun = login ? login->step("") : std::unexpected(login.error());
  return begun ? auth::check_sasl_server(config.users) : std::unexpected(begun.error());
}

class PeerSecurityReader {
 public:
  PeerSecurityReader(const GivenValues& values, const ConfigInput& input, ConfigReading& reading)
      : values_(values), input_(input), reading_(reading) {}

  PeerSecurityConfig read() {
    const bool has_secret = values_.find("clusterSecretFile") != nullptr;
    const bool has_certificate = values_.is_true("sslQuorum");
    const bool is_unified = values_.is_true("portUnification");
    if (has_secret && has_certificate) {
      refuse("clusterSecretFile", "clusterSecretFile and sslQuorum=true exclude each other; remove one of them");
    } else if (has_secret) {
      read_secrets();
    } else if (has_certificate || (is_unified && !values_.text("ssl.quorum.keyStore.location").empty())) {
      read_certificates(has_certificate ? "sslQuorum" : "portUnification");
    } else if (is_unified) {
      warn("portUnification",
           "portUnification has no effect without clusterSecretFile or ssl.quorum.keyStore.location");
    } else if (!values_.text("ssl.quorum.keyStore.location").empty() && !reading_.config.admin.tls) {
      warn("ssl.quorum.keyStore.location",
           "ssl.quorum.keyStore.location has no effect without sslQuorum=true: the peer port is not encrypted");
    }
    config_.connects_with_certificate = has_certificate;
    config_.allows_plaintext = is_unified || (!has_secret && !has_certificate);
    read_sasl();
    return std::move(config_);
  }

 private:
  void refuse(std::string_view setting, std::string text) {
    reading_.error(values_.origin_of(setting), std::move(text));
  }
  void warn(std::string_view setting, std::string text) { reading_.warn(values_.origin_of(setting), std::move(text)); }

  void read_secrets() {
    config_.secret_file = values_.text("clusterSecretFile");
    if (config_.secret_file.empty()) {  // An unset template variable can cause this.
      refuse("clusterSecretFile", "clusterSecretFile is empty; name a file, or remove the line");
      return;
    }
    const Result<std::string> file = input_.read(config_.secret_file);
    if (!file) {  // Do not quote the value, because it may be the secret itself instead of a path.
      refuse("clusterSecretFile", "the file that clusterSecretFile names " + file.error().message);
      return;
    }
    Result<std::vector<std::string>> secrets = parse_cluster_secrets(*file);
    if (!secrets) {
      refuse("clusterSecretFile",
             fmt::format("clusterSecretFile {}: {}", config_.secret_file, secrets.error().message));
      return;
    }
    config_.secrets = std::move(*secrets);
  }

  void read_certificates(const std::string& needed_by) {
    config_.certificates = read_tls_config("ssl.quorum.", needed_by, values_, reading_.findings);
    if (config_.certificates->client_auth != net::tls::ClientAuth::need) {
      warn("ssl.quorum.clientAuth",
           "ssl.quorum.clientAuth is not need, so the peer port accepts TLS connections without a certificate");
    }
  }

  // ZooKeeper refuses the same combinations.
  void read_sasl() {
    constexpr std::string_view enable = "quorum.auth.enableSasl";
    constexpr std::string_view learner = "quorum.auth.learnerRequireSasl";
    constexpr std::string_view server = "quorum.auth.serverRequireSasl";
    for (const auto& [given, needed] :
         {std::pair(learner, enable), std::pair(server, enable), std::pair(server, learner)}) {
      if (values_.is_true(given) && !values_.is_true(needed)) {
        refuse(given, fmt::format("{}=true needs {}=true", given, needed));
      }
    }
    if (!values_.is_true(enable)) {
      return;
    }
    if (reading_.config.jaas == nullptr) {
      refuse(enable,
             "quorum.auth.enableSasl=true needs a JAAS file: set java.security.auth.login.config, or replace the "
             "quorum.auth settings with clusterSecretFile");
      return;
    }
    PeerSaslConfig& sasl = config_.sasl.emplace();
    sasl.is_used_outbound = values_.is_true(learner);
    sasl.is_required_inbound = values_.is_true(server);
    read_users(sasl);
    read_login(sasl);
  }

  void read_users(PeerSaslConfig& sasl) {
    if (const auth::JaasSection* section = digest_section("quorum.auth.server.saslLoginContext")) {
      sasl.users.passwords = section->users();
      if (sasl.users.passwords.empty()) {
        refuse_section(section->name, "has no option of the form user_NAME=\"PASSWORD\"");
      }
    }
  }

  void read_login(PeerSaslConfig& sasl) {
    if (const auth::JaasSection* section = digest_section("quorum.auth.learner.saslLoginContext")) {
      const auth::JaasModule* const login = section->digest_login();
      if (login == nullptr || login->option("username").empty() || login->option("password").empty()) {
        refuse_section(section->name, "needs the options username and password");
        return;
      }
      sasl.login.user = login->option("username");
      sasl.login.password = login->option("password");
    }
  }

  // The JAAS section that the setting names; null after an error.
  const auth::JaasSection* digest_section(std::string_view setting) {
    const std::string name = values_.text(setting);
    const auth::JaasSection* const section = reading_.config.jaas->find(name);
    if (section == nullptr) {
      refuse_section(name, fmt::format("is missing (see {})", setting));
    } else if (section->kerberos() != nullptr) {
      refuse_section(name,
                     "uses Kerberos (Krb5LoginModule, GSSAPI), which is not supported between servers; use "
                     "DigestLoginModule, sslQuorum or clusterSecretFile");
      return nullptr;
    }
    return section;
  }

  void refuse_section(std::string_view name, std::string_view why) {
    refuse("quorum.auth.enableSasl", fmt::format("quorum.auth.enableSasl=true: the JAAS section {} {}", name, why));
  }

  const GivenValues& values_;
  const ConfigInput& input_;
  ConfigReading& reading_;
  PeerSecurityConfig config_;
};

}  // namespace

void read_peer_security(const GivenValues& values, const ConfigInput& input, ConfigReading& reading) {
  if (reading.config.cluster.is_alone()) {
    return;  // There is no peer port.
  }
  PeerSecurityConfig config = PeerSecurityReader(values, input, reading).read();
  if (!config.secrets.empty() || config.certificates || config.sasl) {
    reading.config.peer_security_config = std::make_shared<const PeerSecurityConfig>(std::move(config));
  }
}

void check_peer_security(ConfigReading& reading) {
  const PeerSecurityConfig* const config = reading.config.peer_security_config.get();
  if (config != nullptr && config->certificates) {
    check_tls_stores(*config->certificates, reading.findings);
  }
  if (config != nullptr && config->sasl && reading.is_usable()) {
    if (const Result<void> usable = check_peer_sasl(*config->sasl); !usable) {
      reading.error("quorum.auth.enableSasl", usable.error().message);
    }
  }
}

}  // namespace quorate::server
