#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replica/front/auth/identity.hpp"
#include "tree/tree.hpp"

namespace quorate::server {

// Who sent a request to the admin port. Without a login the caller is world:anyone and nothing else.
struct Caller {
  std::string ip;
  std::optional<replica::VerifiedIdentity> identity = std::nullopt;
  bool has_client_certificate = false;  // Beside its login; see LoginRules::has_client_certificate().

  // The login's name, without a password hash. Empty for an anonymous caller.
  [[nodiscard]] std::string user() const;
  [[nodiscard]] bool is_super() const { return identity && identity->is_super; }
  // What a ZooKeeper client with this login would have. The elements view this object.
  [[nodiscard]] std::vector<tree::Identity> credentials() const;
  // Whether `acl` grants one of the bits of `permission` (tree::permission).
  [[nodiscard]] bool may(const tree::Tree& tree, tree::AclId acl, std::int32_t permission) const {
    return tree.allows(acl, permission, credentials());
  }
};

// An id as it may be shown: the hash in a digest id can be attacked offline, so it is left out.
[[nodiscard]] std::string_view public_id(const tree::Identity& identity);

}  // namespace quorate::server
