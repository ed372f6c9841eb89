#include "programs/server/config/auth_config.hpp"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <mutex>
#include <utility>

#include "programs/server/config/client_tls_config.hpp"
#include "programs/server/process/audit_log.hpp"
#include "programs/server/process/logging.hpp"
#include "programs/server/process/signals.hpp"
#include "support/auth/jaas.hpp"
#include "support/base/text.hpp"
#include "zookeeper/tree/acl/scheme_ids.hpp"

namespace quorate::server {
namespace {

constexpr const char* jaas_key = "java.security.auth.login.config";
constexpr const char* any_user_key = "letAnySaslUserDoX";
constexpr const char* super_password_key = "SASLAuthenticationProvider.superPassword";
constexpr std::size_t any_user_bytes_max = 256;  // Limited because every write of a SASL user carries this name.

// The users of a JAAS section. The first login after a SIGHUP reads the file again.
class ReloadedUsers {
 public:
  using Passwords = decltype(auth::SaslServerOptions::passwords);

  ReloadedUsers(std::string path, std::string section, std::string super_password, Passwords passwords)
      : path_(std::move(path)),
        section_(std::move(section)),
        super_password_(std::move(super_password)),
        passwords_(std::move(passwords)) {}

  std::optional<std::string> password_of(std::string_view user) {
    const std::scoped_lock lock(mutex_);
    if (const std::uint64_t hangups = hangup_count(); std::exchange(hangups_, hangups) != hangups) {
      reload();
    }
    const auto found = passwords_.find(user);
    if (found == passwords_.end()) {
      return std::nullopt;
    }
    return user == "super" && !super_password_.empty() ? super_password_ : found->second;
  }

 private:
  void reload() {
    const Result<std::string> text = read_config_file(path_);
    const Result<auth::JaasFile> file = text ? auth::parse_jaas(*text, auth::environment_properties())
                                             : Result<auth::JaasFile>(std::unexpected(text.error()));
    const auth::JaasSection* section = file ? file->find(section_) : nullptr;
    if (section == nullptr) {
      log_warning(fmt::format("the SASL users stay as they were, because the JAAS file {} cannot be used: {}", path_,
                              file ? "it has no section " + section_ : file.error().message));
      return;
    }
    passwords_ = section->users();
    log_info(fmt::format("reloaded the JAAS file {}; the number of SASL users is {}", path_, passwords_.size()));
  }

  std::string path_;
  std::string section_;
  std::string super_password_;
  std::mutex mutex_;  // Guards the members below.
  Passwords passwords_;
  std::uint64_t hangups_ = hangup_count();
};

class AuthReader {
 public:
  AuthReader(const GivenValues& values, ConfigReading& reading)
      : values_(values), reading_(reading), config_(reading.config) {}

  void read(const AuthLines& lines) {
    read_sasl(lines);
    for (const GivenValue& provider : lines.providers) {
      read_provider(provider);
    }
    config_.x509_scheme = config_.has_x509_provider || config_.client_tls != nullptr;
    read_ensemble_names();
    read_enforcement();
    read_audit();
  }

 private:
  void error(std::string_view key, std::string text) { reading_.error(values_.origin_of(key), std::move(text)); }

  [[nodiscard]] std::string how_to_enable_sasl() const {
    return std::string("set ") + jaas_key + " to a JAAS file with a section " + values_.text("sasl.serverconfig");
  }

  void read_sasl(const AuthLines& lines) {
    std::vector<GivenValue> super_users = lines.super_users;
    if (const GivenValue* one = values_.find("superUser")) {
      super_users.push_back(*one);
    }
    const std::string name = values_.text("sasl.serverconfig");
    const auth::JaasSection* section = config_.jaas ? config_.jaas->find(name) : nullptr;
    if (section == nullptr) {
      for (const GivenValue& user : super_users) {
        reading_.warn(user.origin, "superUser has no effect without SASL; " + how_to_enable_sasl());
      }
      for (const char* key : {any_user_key, super_password_key}) {
        if (!values_.text(key).empty()) {
          reading_.warn(values_.origin_of(key),
                        std::string(key) + " has no effect without SASL; " + how_to_enable_sasl());
        }
      }
      if (config_.jaas && values_.find("sasl.serverconfig") != nullptr) {
        error("sasl.serverconfig", "the JAAS file has no section " + name);
      }
      return;
    }
    auto sasl = std::make_shared<SaslConfig>();
    sasl->origin = values_.origin_of(jaas_key);
    sasl->keeps_failed_clients = values_.is_true("allowSaslFailedClients");
    for (const GivenValue& user : super_users) {
      sasl->super_users.push_back(user.text);
    }
    if (const auth::JaasModule* kerberos = section->kerberos()) {
      sasl->server.kerberos = auth::kerberos_login_of(*kerberos);
      read_principal_names(*sasl);
      judge_escapes(lines.needless_escapes);
    } else {
      sasl->server.passwords = section->users();
      judge_users(*sasl, name);
      const auto users = std::make_shared<ReloadedUsers>(auth::path_of_url(values_.text(jaas_key)), name,
                                                         values_.text(super_password_key), sasl->server.passwords);
      sasl->server.current_password = [users](std::string_view user) { return users->password_of(user); };
    }
    read_any_user(*sasl);
    judge_super_password(*sasl);
    config_.sasl = std::move(sasl);
    config_.sasl_scheme = true;
  }

  void read_any_user(SaslConfig& sasl) {
    sasl.any_user = values_.text(any_user_key);
    if (sasl.any_user.size() > any_user_bytes_max) {
      error(any_user_key, fmt::format("{} is longer than {} bytes", any_user_key, any_user_bytes_max));
    } else if (meant_boolean(sasl.any_user).has_value()) {
      reading_.warn(values_.origin_of(any_user_key),
                    fmt::format("{} is a name and not a switch: every SASL user matches the ACL entry sasl:{}",
                                any_user_key, sasl.any_user));
    }
  }

  // As in ZooKeeper, superPassword replaces the password of the JAAS user "super", but does not create that user.
  void judge_super_password(const SaslConfig& sasl) {
    if (!values_.text(super_password_key).empty() && !sasl.server.passwords.contains("super")) {
      reading_.warn(values_.origin_of(super_password_key),
                    std::string(super_password_key) + " has no effect without the option user_super in the JAAS file");
    }
  }

  void judge_users(const SaslConfig& sasl, const std::string& section) {
    if (sasl.server.passwords.empty()) {
      reading_.warn(sasl.origin, "no client can log in with SASL: the JAAS section " + section +
                                     " has neither user_NAME options nor a Krb5LoginModule");
    }
    if (sasl.server.passwords.contains("super") && std::ranges::count(sasl.super_users, "super") == 0) {
      reading_.warn(sasl.origin,
                    "unlike in ZooKeeper, the SASL user super has no special rights; add superUser=super for them");
    }
  }

  void read_principal_names(SaslConfig& sasl) {
    Result<auth::PrincipalNames> names = auth::PrincipalNames::create(
        values_.text("security.auth_to_local"), {.host = values_.is_true("kerberos.removeHostFromPrincipal"),
                                                 .realm = values_.is_true("kerberos.removeRealmFromPrincipal")});
    if (names) {
      sasl.principal_names = *std::move(names);
    } else {
      error("security.auth_to_local", "security.auth_to_local: " + names.error().message);
    }
    for (const char* key : {"kerberos.removeHostFromPrincipal", "kerberos.removeRealmFromPrincipal"}) {
      if (values_.is_true(key) && values_.text(key) != "true") {
        reading_.warn(values_.origin_of(key),
                      std::string(key) + ": ZooKeeper reads \"" + values_.text(key) +
                          "\" as false and Quorate as true, so identities differ; write true or false");
      }
    }
  }

  // Rules often come from a -D option, where a backslash is written once. In a file, [^\w] then turns into [^w].
  void judge_escapes(const GivenValue& escapes) {
    if (escapes.text.empty() || escapes.origin != values_.origin_of("security.auth_to_local")) {
      return;
    }
    const auto letter = std::ranges::find_if(escapes.text, [](unsigned char c) { return std::isalnum(c) != 0; });
    const bool has_letter = letter != escapes.text.end();
    reading_.add(
        has_letter ? Finding::Severity::error : Finding::Severity::warning, escapes.origin,
        fmt::format("security.auth_to_local: in a file, \\{0} stands for {0} alone, as in ZooKeeper; write \\\\{0}",
                    has_letter ? *letter : escapes.text.front()));
  }

  // Providers are recognised by their class name without the package (operations 1.9). An unknown one is an error,
  // because no client could match the ACLs of its scheme.
  void read_provider(const GivenValue& line) {
    const std::string_view meant = meant_value(line.text);
    const std::string name(meant.substr(meant.rfind('.') + 1));
    if (name == "DigestAuthenticationProvider" || name == "IPAuthenticationProvider") {
      reading_.add(Finding::Severity::note, line.origin, name + " is built in");
    } else if (name == "SASLAuthenticationProvider") {
      config_.sasl_scheme = true;
      if (!config_.sasl) {
        reading_.warn(line.origin,
                      "ACLs may use the scheme sasl, but no client can log in with SASL; " + how_to_enable_sasl());
      }
    } else if (name == "X509AuthenticationProvider") {
      config_.has_x509_provider = true;
      if (!config_.client_tls) {
        reading_.warn(
            line.origin,
            "ACLs may use the scheme x509, but no client can present a certificate; set secureClientPort and a key "
            "store");
      }
    } else if (name == "EnsembleAuthenticationProvider") {
      config_.ensemble_names.emplace();
    } else if (name == "KeyAuthenticationProvider") {
      reading_.warn(line.origin, name + " has no effect in this version: it is not supported");
    } else if (name.empty() || name.ends_with("LoginModule")) {
      reading_.warn(line.origin,
                    "\"" + line.text + "\" is not an authentication provider, and is ignored as in ZooKeeper");
    } else {
      reading_.error(line.origin,
                     "the authentication provider \"" + line.text + "\" is not known; Java classes cannot be loaded");
    }
  }

  void read_ensemble_names() {
    if (const GivenValue* given = values_.find("ensembleAuthName")) {
      std::vector<std::string>& names = config_.ensemble_names.emplace(split_list(given->text));
      if (names.empty()) {
        names.emplace_back();  // As in ZooKeeper, an empty list matches no client's name.
        reading_.warn(given->origin,
                      "ensembleAuthName is empty, so every client that sends an ensemble name is disconnected");
      }
    }
  }

  // As in ZooKeeper, sessionRequireClientSASLAuth replaces the list of enforce.auth.schemes.
  void read_enforcement() {
    const bool is_enabled = values_.is_true("enforce.auth.enabled");
    const std::vector<std::string> listed = split_list(values_.text("enforce.auth.schemes"));
    // ZooKeeper never reads this key, so files have it in every form.
    const std::string asked = lower(meant_value(values_.text("requireClientAuthScheme")));
    const std::vector<std::string> required = split_list(meant_boolean(asked) == false ? "" : asked);
    if (values_.is_true("sessionRequireClientSASLAuth")) {
      enforce("sessionRequireClientSASLAuth", {"sasl"});
      refuse_if_overridden("enforce.auth.schemes", is_enabled ? listed : std::vector<std::string>(),
                           "sessionRequireClientSASLAuth");
      refuse_if_overridden("requireClientAuthScheme", required, "sessionRequireClientSASLAuth");
    } else if (is_enabled) {
      enforce("enforce.auth.schemes", listed);
      if (listed.empty()) {
        error("enforce.auth.enabled", "enforce.auth.schemes is missing; write sasl, x509, digest or ip");
      }
      refuse_if_overridden("requireClientAuthScheme", required, "enforce.auth.schemes");
    } else if (!required.empty()) {
      enforce("requireClientAuthScheme", required);
      reading_.warn(
          values_.origin_of("requireClientAuthScheme"),
          fmt::format("ZooKeeper ignores requireClientAuthScheme and serves clients that have not logged in. Quorate "
                      "enforces it: every client that does not authenticate with {} will be refused, monitoring and "
                      "command-line tools included. Remove the line if such clients must be served",
                      fmt::join(required, " or ")));
    } else if (!listed.empty()) {
      reading_.warn(values_.origin_of("enforce.auth.schemes"),
                    "enforce.auth.schemes has no effect without enforce.auth.enabled=true: clients need no login");
    }
  }

  // Reports an error if `key` requires one of `schemes`, but the overriding setting `winner` admits another scheme.
  void refuse_if_overridden(const std::string& key, const std::vector<std::string>& schemes, const char* winner) {
    for (const std::string& admitted : config_.enforced_schemes) {
      if (!schemes.empty() && std::ranges::count(schemes, admitted) == 0) {
        error(key, fmt::format("{} asks for {}, but {} takes precedence and admits {}; remove one of the two", key,
                               fmt::join(schemes, " or "), winner, admitted));
        return;
      }
    }
  }

  void enforce(const std::string& key, std::vector<std::string> schemes) {
    config_.enforced_schemes = std::move(schemes);
    for (const std::string& scheme : config_.enforced_schemes) {
      if (scheme == "sasl" && !config_.sasl) {
        error(key, key + " asks for SASL, which is not set up and would reject every client; " + how_to_enable_sasl());
      } else if (scheme == "x509" &&
                 (!config_.client_tls || config_.client_tls->tls.client_auth == net::tls::ClientAuth::none)) {
        error(key, key + " asks for client certificates, which need secureClientPort, and ssl.clientAuth need or want");
      } else if (scheme != "sasl" && scheme != "x509" && scheme != "digest" && scheme != "ip") {
        error(key, "there is no provider for the scheme \"" + scheme + "\"; use sasl, x509, digest or ip");
      }
    }
  }

  void read_audit() {
    if (!values_.is_true("audit.enable")) {
      if (const GivenValue* file = values_.find("audit.file")) {
        reading_.warn(file->origin, "audit.file has no effect without audit.enable=true");
      }
      return;
    }
    config_.audit_file = values_.text("audit.file");
    if (std::exchange(config_.checks_acls_early, false)) {
      reading_.warn(
          values_.origin_of("enableEagerACLCheck"),
          "enableEagerACLCheck is turned off by audit.enable: the writes that it rejects would not be audited");
    }
  }

  const GivenValues& values_;
  ConfigReading& reading_;
  Config& config_;
};

}  // namespace

replica::VerifiedIdentity SaslConfig::identity_of(const std::string& id) const {
  return {.scheme = "sasl",
          .id = id,
          .is_super = std::ranges::count(super_users, id) > 0,
          .permit = any_user.empty() ? "" : std::string(tree::any_sasl_user_prefix) + any_user};
}

void read_jaas(const GivenValues& values, const ConfigInput& input, ConfigReading& reading) {
  const GivenValue* named = values.find(jaas_key);
  if (named == nullptr || named->text.empty()) {
    return;
  }
  const std::string path = auth::path_of_url(named->text);
  const Result<std::string> text = input.read(path);
  Result<auth::JaasFile> file = text ? auth::parse_jaas(*text, auth::environment_properties())
                                     : Result<auth::JaasFile>(std::unexpected(text.error()));
  if (file) {
    reading.config.jaas = std::make_shared<const auth::JaasFile>(*std::move(file));
  } else {
    reading.error(named->origin, "JAAS file " + path + ": " + file.error().message);
  }
}

void read_auth_config(const GivenValues& values, const AuthLines& lines, ConfigReading& reading) {
  AuthReader(values, reading).read(lines);
}

void check_auth(ConfigReading& reading) {
  if (const Result<void> writable = check_audit_file(reading.config.audit_file.value_or("")); !writable) {
    reading.error("audit.file", writable.error().message);
  }
  if (!reading.config.sasl) {
    return;
  }
  if (const Result<void> usable = auth::check_sasl_server(reading.config.sasl->server); !usable) {
    reading.error(reading.config.sasl->origin, usable.error().message);
  }
  // Only a warning: the server can still vote, and serve clients that do not use Kerberos.
  if (const Result<void> cache = reading.config.sasl->server.kerberos ? auth::check_replay_cache() : Result<void>();
      !cache) {
    reading.warn(reading.config.sasl->origin, "every Kerberos login will fail: " + cache.error().message);
  }
}

std::vector<std::string> acl_schemes(const Config& config) {
  std::vector<std::string> schemes;
  if (config.sasl_scheme) {
    schemes.emplace_back("sasl");
  }
  if (config.x509_scheme) {
    schemes.emplace_back("x509");
  }
  return schemes;
}

}  // namespace quorate::server
