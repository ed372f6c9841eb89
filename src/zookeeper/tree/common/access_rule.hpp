#pragma once

// The values of access by subtree (docs/internals/spec/access.md).

#include <cstdint>
#include <string_view>

#include "zookeeper/tree/common/types.hpp"

namespace quorate::tree {

// One rule, as views. Requests and snapshots contain the numbers of the kinds.
struct AccessRule {
  enum class Kind : std::uint8_t {
    revoked = 1,  // `target` is the id of one certificate of the identity, or empty for the whole identity.
    operates,     // The identity is an operator. There is no target.
    closed,       // The path in `target` is guarded. There is no identity.
    reads,        // This and the next are grants for the path in `target`.
    writes,
  };

  Kind kind{};
  Identity identity{};
  std::string_view target{};

  [[nodiscard]] bool is_grant() const { return kind == Kind::reads || kind == Kind::writes; }
};

// The request changeAccess.
struct AccessChange {
  AccessRule rule;
  bool removes = false;
};

// What a request needs from the grants. Each right includes those before it.
enum class Right : std::uint8_t {
  exists,  // Seeing a znode's Stat. A grant also gives this on the ancestors of its path.
  read,
  write,
};

// Returns the right that is needed to use any of these ACL permissions.
[[nodiscard]] constexpr Right right_for(std::int32_t permissions) {
  return (permissions & permission::read) != 0 ? Right::read : Right::write;
}

// An internal credential with the id "cert:ID" says which certificate an x509 login has presented.
inline constexpr std::string_view certificate_prefix = "cert:";
[[nodiscard]] constexpr bool is_certificate_mark(const Identity& credential) {
  return credential.scheme == "quorate" && credential.id.starts_with(certificate_prefix);
}

// Whether the server has verified this credential, so that a rule may name it.
[[nodiscard]] constexpr bool is_login(const Identity& credential) {
  return credential.scheme == "digest" || credential.scheme == "x509" || credential.scheme == "sasl";
}

// Returns the id for display. The hash in a digest id is left out, because it could be attacked offline.
[[nodiscard]] constexpr std::string_view public_id(const Identity& identity) {
  return identity.scheme == "digest" ? identity.id.substr(0, identity.id.find(':')) : identity.id;
}

}  // namespace quorate::tree
