#pragma once

#include <cstdint>
#include <optional>

#include "net/http/message.hpp"
#include "server/admin/http/caller.hpp"
#include "server/admin/http/loop_link.hpp"
#include "server/admin/http/refusal.hpp"
#include "server/config/config.hpp"

namespace quorate::server {

// Whom a route of the admin port serves. Every route states one.
enum class Access : std::uint8_t {
  anyone,      // It must show no path and no data of a znode.
  clients,     // The same, but only for callers that the client port would serve.
  znodes,      // It shows or changes znodes. Where remote clients need a login, so does every caller.
  super_user,  // An admin command that changes the server or copies its data.
};

// Applies the client port's login rules to callers of the admin port, so that it is no way around enforced
// authentication, or around a client port that admits only clients with certificates.
class LoginRules {
 public:
  LoginRules(const Config& config, const LoopLink& loop) : config_(config), loop_(loop) {}

  // Whether a rule asks for certificates, and the request came with one that the client port trusts. The admin port
  // has another trust store.
  [[nodiscard]] bool has_client_certificate(const net::http::Request& request) const;
  // Why the request's certificate is no x509 login; nullopt if it is one, or if there is none. ACLs and the super
  // user's setting name the subjects of clients, so where the client port takes certificates, it must accept this one
  // too.
  [[nodiscard]] std::optional<HttpRefusal> refusal_of_certificate(const net::http::Request& request) const;
  // nullopt: the caller may use a route of `access`, which is not Access::super_user.
  [[nodiscard]] std::optional<HttpRefusal> refusal(Access access, const Caller& caller) const;

 private:
  [[nodiscard]] bool remote_clients_need_certificates() const;
  [[nodiscard]] bool has_enforced_scheme(const Caller& caller) const;

  const Config& config_;
  const LoopLink& loop_;
};

}  // namespace quorate::server
