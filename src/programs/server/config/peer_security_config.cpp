#include "programs/server/config/peer_security_config.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <utility>

#include "programs/server/config/config.hpp"
#include "programs/server/config/config_values.hpp"
#include "support/auth/jaas.hpp"

namespace quorate::server {

namespace {

Result<void> check_peer_sasl(const PeerSaslConfig& config) {
  Result<auth::SaslExchange> login = auth::SaslExchange::initiate(config.login);
  const Result<std::string> begun = login ? login->step("") : std::unexpected(login.error());
  return begun ? auth::check_sasl_server(config.users) : std::unexpected(begun.error());
}

constexpr const char* service_principal_key = "quorum.auth.kerberos.servicePrincipal";

// Warns if servers with the same settings would not recognise this one. They may have another line for it, so this is
// no error.
void judge_own_principals(const auth::QuorumPrincipals& principals, std::string accepted, ConfigReading& reading) {
  const formats::ServerLine* const own = reading.config.cluster.find(reading.config.node);
  if (own == nullptr || formats::is_wildcard(own->addresses.front().host) || principals.canonicalizes_hosts) {
    return;
  }
  const std::string& host = own->addresses.front().host;
  if (!accepted.empty() && !accepted.contains('@')) {
    accepted += "@" + auth::default_realm();
  }
  if (!accepted.empty() && accepted != principals.service_at(host)) {
    reading.warn(service_principal_key,
                 fmt::format("the other servers will expect this one to be {}, but its JAAS file says {}; change {} or "
                             "the host of server.{}",
                             principals.service_at(host), accepted, service_principal_key, own->id));
  }
  if (!principals.admits(principals.learner.principal, host)) {
    reading.warn("quorum.auth.learner.saslLoginContext",
                 fmt::format("the other servers will refuse the principal {}, because server.{} has the host {}",
                             principals.learner.principal, own->id, host));
  }
}

Result<void> check_peer_kerberos(const auth::QuorumPrincipals& principals, const auth::KerberosLogin& keys,
                                 ConfigReading& reading) {
  // Only an acceptor's credentials can be had without the KDC, so they also stand in for the learner's.
  for (const auth::KerberosLogin& login : {keys, principals.learner}) {
    if (const Result<auth::KerberosCredentials> found = auth::acceptor_credentials(login); !found) {
      return failure(ErrorCode::invalid,
                     fmt::format("cannot use {} between servers: {}",
                                 login.keytab.empty() ? "the default keytab" : "the keytab " + login.keytab,
                                 found.error().message));
    }
  }
  judge_own_principals(principals.with_realms(), keys.principal, reading);
  return auth::check_replay_cache();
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
    if (values_.is_true("sslQuorum") && (!values_.text("ssl.quorum.client.keyStore.location").empty() ||
                                         !values_.text("ssl.quorum.server.trustStore.location").empty())) {
      read_outbound_certificates();
    }
  }

  // Most settings are shared by both directions, and their findings are not repeated.
  void read_outbound_certificates() {
    std::vector<Finding> findings;
    config_.outbound_certificates = read_tls_config("ssl.quorum.", "sslQuorum", values_, findings, TlsRole::connecting);
    for (Finding& finding : findings) {
      if (std::ranges::find(reading_.findings, finding.text, &Finding::text) == reading_.findings.end()) {
        reading_.findings.push_back(std::move(finding));
      }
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
    const auth::JaasSection* const accepting = find_section("quorum.auth.server.saslLoginContext");
    const auth::JaasSection* const connecting = find_section("quorum.auth.learner.saslLoginContext");
    if (accepting == nullptr || connecting == nullptr) {
      return;
    }
    if (accepting->kerberos() != nullptr || connecting->kerberos() != nullptr) {
      read_kerberos(*accepting, *connecting, sasl);
    } else {
      read_passwords(*accepting, *connecting, sasl);
    }
  }

  void read_passwords(const auth::JaasSection& accepting, const auth::JaasSection& connecting, PeerSaslConfig& sasl) {
    sasl.users.passwords = accepting.users();
    if (sasl.users.passwords.empty()) {
      refuse_section(accepting.name, "has no option of the form user_NAME=\"PASSWORD\"");
    }
    const auth::JaasModule* const login = connecting.digest_login();
    if (login == nullptr || login->option("username").empty() || login->option("password").empty()) {
      refuse_section(connecting.name, "needs the options username and password");
      return;
    }
    sasl.login.user = login->option("username");
    sasl.login.password = login->option("password");
  }

  void read_kerberos(const auth::JaasSection& accepting, const auth::JaasSection& connecting, PeerSaslConfig& sasl) {
    const auth::JaasModule* const keys = accepting.kerberos();
    const auth::JaasModule* const login = connecting.kerberos();
    if (keys == nullptr || login == nullptr) {
      refuse_section(accepting.name,
                     fmt::format("and the section {} must both use Kerberos, or both use passwords", connecting.name));
      return;
    }
    auth::QuorumPrincipals principals{.learner = auth::kerberos_login_of(*login),
                                      .service = values_.text(service_principal_key),
                                      .canonicalizes_hosts = values_.is_true("kerberos.canonicalizeHostNames")};
    if (principals.learner.principal.empty() || principals.learner.keytab.empty()) {
      refuse_section(
          connecting.name,
          "needs the options useKeyTab=true, keyTab and principal, with which the server renews its tickets");
    }
    const auth::PrincipalParts service = auth::PrincipalParts::of(principals.service);
    if (service.name.empty() || service.realm.contains('@') || principals.service.ends_with('@')) {
      refuse(service_principal_key,
             fmt::format("{} is not a principal; write one such as zookeeper/_HOST", service_principal_key));
    }
    sasl.users.kerberos = auth::kerberos_login_of(*keys);
    sasl.principals = std::move(principals);
  }

  // The JAAS section that the setting names; null after an error.
  const auth::JaasSection* find_section(std::string_view setting) {
    const std::string name = values_.text(setting);
    const auth::JaasSection* const section = reading_.config.jaas->find(name);
    if (section == nullptr) {
      refuse_section(name, fmt::format("is missing (see {})", setting));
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
  if (config != nullptr && config->outbound_certificates) {
    check_tls_stores(*config->outbound_certificates, reading.findings);
  }
  if (config != nullptr && config->sasl && reading.is_usable()) {
    const PeerSaslConfig& sasl = *config->sasl;
    const Result<void> usable = sasl.principals && sasl.users.kerberos
                                    ? check_peer_kerberos(*sasl.principals, *sasl.users.kerberos, reading)
                                    : check_peer_sasl(sasl);
    if (!usable) {
      reading.error("quorum.auth.enableSasl", usable.error().message);
    }
  }
}

}  // namespace quorate::server
