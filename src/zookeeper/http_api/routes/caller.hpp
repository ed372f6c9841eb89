#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/http_api/routes/refusal.hpp"
#include "zookeeper/replica/front/auth/identity.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::http_api {

// The sender of a request to the admin port. Without a login, its only identity is world:anyone.
struct Caller {
  std::string ip;
  bool is_local = false;  // See net::http::Request::is_local().
  std::optional<replica::VerifiedIdentity> identity = std::nullopt;
  bool has_client_certificate = false;  // Independent of the login. Only the server reads it.
  bool is_operator = false;             // `quorate access` had made the login an operator when the request arrived.
  // A sentence that says why the caller is anonymous although it has sent a login, or empty. It must be a literal.
  std::string_view ignored_login = {};

  // The login's name, without a password hash. Empty for an anonymous caller.
  [[nodiscard]] std::string user() const;
  // A text that differs for any two identities. It may contain a password hash.
  [[nodiscard]] std::string login_key() const { return identity ? identity->scheme + ":" + identity->id : ""; }
  [[nodiscard]] bool is_super() const { return identity && (identity->is_super || is_operator); }
  // The identities that a ZooKeeper client with this login would have. The elements point into this object.
  [[nodiscard]] std::vector<tree::Identity> credentials() const;
  // Whether the grants at `path` and `acl` allow one of the bits of `permission` (tree::permission).
  [[nodiscard]] bool may(const tree::Tree& tree, std::string_view path, tree::AclId acl,
                         std::int32_t permission) const {
    return may_use(tree, credentials(), path, acl, permission);
  }
  // Whether the grants let the caller learn if `path` exists.
  [[nodiscard]] bool may_know(const tree::Tree& tree, std::string_view path) const {
    return tree.permits(credentials(), path, tree::Right::exists);
  }
  // The error for a znode that the caller cannot use.
  [[nodiscard]] tree::Status refusal_at(const tree::Tree& tree, std::string_view path) const {
    return may_know(tree, path) && !tree.find(path) ? tree::Status::no_node : tree::Status::no_auth;
  }
};

// Refuses a revoked login, and marks that of an operator.
[[nodiscard]] std::expected<Caller, HttpRefusal> vet(Caller caller, const tree::AccessTable& rules);

}  // namespace quorate::http_api
