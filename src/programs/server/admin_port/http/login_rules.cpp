#include "programs/server/admin_port/http/login_rules.hpp"

#include <algorithm>
#include <utility>

#include "programs/server/config/client_tls_config.hpp"
#include "programs/server/tls/certificate_login.hpp"
#include "support/net/tls/client_trust.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::server {

Caller anonymous_caller(const net::http::Request& request, std::string_view ignored_login) {
  return {.ip = request.peer_host, .is_local = request.is_local(), .ignored_login = ignored_login};
}

Caller LoginRules::caller_of(const net::http::Request& request, std::optional<replica::VerifiedIdentity> login) const {
  Caller caller{.ip = request.peer_host, .is_local = request.is_local(), .identity = std::move(login)};
  if (!request.client_chain.empty() &&
      (remote_clients_need_certificates() || std::ranges::count(config_.enforced_schemes, "x509") > 0)) {
    const net::tls::ContextPtr context = loop_.client_ports().tls;
    caller.has_client_certificate = context && net::tls::trusts_client(*context, request.client_chain);
  }
  return caller;
}

std::optional<HttpRefusal> LoginRules::refusal_of_certificate(const net::http::Request& request) const {
  if (request.client_chain.empty() || !config_.client_tls ||
      config_.client_tls->tls.client_auth == net::tls::ClientAuth::none) {
    return std::nullopt;
  }
  const net::tls::ContextPtr context = loop_.client_ports().tls;
  if (!context) {
    return HttpRefusal{503, "Unavailable", "This server is starting or stopping, and cannot check certificates."};
  }
  if (!net::tls::trusts_client(*context, request.client_chain)) {
    return HttpRefusal{403, "LoginRequired",
                       "This login requires a certificate that ssl.trustStore.location trusts and has not revoked."};
  }
  return std::nullopt;
}

std::expected<Caller, HttpRefusal> LoginRules::vet(Caller caller) const {
  return http_api::vet(std::move(caller), *loop_.access().logins());
}

std::optional<HttpRefusal> LoginRules::refusal_of_connection(const net::http::Request& request) const {
  const auto holder =
      vet({.ip = request.peer_host,
           .identity = certificate_login(request.client_subject, request.client_chain, config_.admin.x509_super_user)});
  return holder ? std::nullopt : std::optional(holder.error());
}

// If the plaintext port is bound to a host name, its address is unknown until the port is open. Until then it counts as
// loopback.
bool LoginRules::remote_clients_need_certificates() const {
  const bool needs_certificate = config_.client_tls && config_.client_tls->port != 0 &&
                                 config_.client_tls->tls.client_auth == net::tls::ClientAuth::need;
  return needs_certificate &&
         !(config_.has_plain_port && (config_.listen_host.empty() || loop_.client_ports().has_remote_plaintext));
}

bool LoginRules::has_enforced_scheme(const Caller& caller) const {
  const auto is_met = [&caller](const std::string& scheme) {
    const bool is_of_login = caller.identity && caller.identity->scheme == scheme;
    return scheme == "x509" ? caller.has_client_certificate || (is_of_login && caller.is_super())
                            : is_of_login || scheme == "ip";
  };
  return config_.enforced_schemes.empty() || std::ranges::any_of(config_.enforced_schemes, is_met);
}

std::optional<HttpRefusal> LoginRules::refusal(Access access, const Caller& caller) const {
  if (access == Access::anyone) {
    return std::nullopt;
  }
  if (std::optional<HttpRefusal> of_client_port = refusal_of_client_port(access, caller)) {
    return of_client_port;
  }
  if (access == Access::znodes && !caller.identity && !caller.is_local && !config_.admin.allows_anonymous_reads) {
    return HttpRefusal{
        401, "LoginRequired",
        "From another machine or through a proxy, this requires a login. Log in as the super user, or as "
        "a user whom an ACL or a grant names; docs/console.md#logging-in shows how to add one. Reads need "
        "no login on the server's loopback address, or with admin.anonymousReads=true."};
  }
  return std::nullopt;
}

std::optional<HttpRefusal> LoginRules::refusal_of_client_port(Access access, const Caller& caller) const {
  // A local caller may be a proxy that does not say so, and therefore sees znodes only with a login.
  const bool may_use_plain_port =
      config_.has_plain_port && caller.is_local && (caller.identity || access != Access::znodes);
  const bool lacks_certificate =
      remote_clients_need_certificates() && !may_use_plain_port && !caller.has_client_certificate && !caller.is_super();
  if (!lacks_certificate && has_enforced_scheme(caller)) {
    return std::nullopt;
  }
  if (!caller.identity) {
    return HttpRefusal{
        401, "LoginRequired",
        "This server requires a login of a scheme that its clients need. A program sends it in the header "
        "Authorization."};
  }
  if (!lacks_certificate && std::ranges::count(config_.enforced_schemes, "sasl") > 0) {
    return HttpRefusal{403, "LoginRequired",
                       "This server enforces authentication with another scheme than that of this login. Log in with "
                       "SASL; even the super user's digest password is not enough."};
  }
  return HttpRefusal{403, "LoginRequired",
                     lacks_certificate
                         ? "This server requires a certificate that ssl.trustStore.location trusts."
                         : "This server enforces authentication with another scheme than that of this login."};
}

}  // namespace quorate::server
