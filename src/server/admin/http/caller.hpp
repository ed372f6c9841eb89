#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replica/front/auth/identity.hpp"
#include "tree/tree.hpp"

namespace quorate::server {

// The sender of a request to the admin port. Without a login, its only identity is world:anyone.
struct Caller {
  std::string ip;
  std::optional<replica::VerifiedIdentity> identity = std::nullopt;
  bool has_client_certificate = false;  // Independent of the login. See LoginRules::has_client_certificate().

  // The login's name, without a password hash. Empty for an anonymous caller.
  [[nodiscard]] std::string user() const;
  [[nodiscard]] bool is_super() const { return identity && identity->is_super; }
  // The identities that a ZooKeeper client with this login would have. The elements point into this object.
  [[nodiscard]] std::vector<tree::Identity> credentials() const;
  // Whether `acl` grants one of the bits of `permission` (tree::permission).
  [[nodiscard]] bool may(const tree::Tree& tree, tree::AclId acl, std::int32_t permission) const {
    return tree.allows(acl, permission, credentials());
  }
};

// Returns the id for display. The hash in a digest id is left out, because it could be attacked offline.
[[nodiscard]] std::string_view public_id(const tree::Identity& identity);

}  // namespace quorate::server
