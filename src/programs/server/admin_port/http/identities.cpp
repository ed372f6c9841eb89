#include "programs/server/admin_port/http/identities.hpp"

#include <algorithm>
#include <openssl/crypto.h>

#include "programs/server/admin_port/http/authenticator.hpp"
#include "programs/server/admin_port/http/sasl_login.hpp"
#include "programs/server/config/auth_config.hpp"
#include "programs/server/secrets/super_digests.hpp"
#include "programs/server/tls/certificate_login.hpp"
#include "support/base/utf8.hpp"
#include "zookeeper/replica/front/auth/digest.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::server {
namespace {

constexpr std::size_t login_secret_bytes_max = 1024;

bool equals_in_constant_time(std::string_view left, std::string_view right) {
  return left.size() == right.size() && CRYPTO_memcmp(left.data(), right.data(), left.size()) == 0;
}

std::optional<replica::VerifiedIdentity> sasl_identity(const SaslConfig& sasl, std::string_view secret) {
  const std::string user(secret.substr(0, secret.find(':')));
  const std::optional<std::string> password = sasl.server.password_of(user);
  if (!password || !equals_in_constant_time(secret, user + ":" + *password)) {
    return std::nullopt;
  }
  return sasl.identity_of(user);
}

replica::VerifiedIdentity digest_identity(const Config& config, std::string_view secret) {
  std::string storage;
  const std::string id = replica::digest_id(as_utf8(secret, storage), config.digest_algorithm);
  return {.scheme = "digest", .id = id, .is_super = is_super_digest(config, id)};
}

std::optional<replica::VerifiedIdentity> x509_identity(const Config& config, const net::http::Request& request) {
  return certificate_login(request.client_subject, request.client_chain, config.admin.x509_super_user);
}

}  // namespace

std::vector<std::string_view> login_schemes(const Config& config) {
  std::vector<std::string_view> schemes;
  if (config.digest_enabled) {
    schemes.emplace_back("digest");
  }
  if (config.sasl && !config.sasl->server.kerberos) {
    schemes.emplace_back("sasl");
  }
  if (config.admin.tls && config.admin.tls->client_auth != net::tls::ClientAuth::none) {
    schemes.emplace_back("x509");
  }
  return schemes;
}

std::optional<replica::VerifiedIdentity> claimed_identity(const Config& config, std::string_view scheme,
                                                          std::string_view secret, const net::http::Request& request) {
  if (auto holder = ticket_holder(scheme, secret)) {
    return holder;
  }
  if (std::ranges::count(login_schemes(config), scheme) == 0 || secret.size() > login_secret_bytes_max) {
    return std::nullopt;
  }
  if (scheme == "sasl") {
    return sasl_identity(*config.sasl, secret);
  }
  return scheme == "digest" ? digest_identity(config, secret) : x509_identity(config, request);
}

std::expected<std::string, HttpRefusal> check_super_user(const Config& config, const tree::AccessTable& rules,
                                                         const net::http::Request& request) {
  if (!request.header("authorization")) {
    return std::unexpected(HttpRefusal{401, "LoginRequired", "Auth info is missing for the command"});
  }
  const auto [scheme, secret] = authorization_of(request);
  std::optional<replica::VerifiedIdentity> identity;
  const std::string password = scheme == "digest" ? std::string(secret) : basic_secret_of(request).value_or("");
  if (config.digest_enabled && !password.empty()) {
    identity = digest_identity(config, password);
  } else {
    identity = scheme == "x509" ? x509_identity(config, request) : ticket_holder(scheme, secret);
  }
  if (!identity && scheme != "ip") {
    return std::unexpected(HttpRefusal{401, "AuthFailed", "Not authenticated"});
  }
  const Caller caller{.ip = request.peer_host, .identity = identity};
  if (!rules.is_operator(caller.credentials())) {
    return std::unexpected(HttpRefusal{403, "NoAuth", "Not authorized"});
  }
  return caller.user();
}

}  // namespace quorate::server
