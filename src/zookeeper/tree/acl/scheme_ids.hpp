#pragma once

// Validates ACL entries of the schemes sasl and x509, which the configuration must enable (protocol 6.3). These rules
// determine the results of replicated writes, so changing them needs a new feature level.

#include <string_view>

#include "zookeeper/tree/common/types.hpp"

namespace quorate::tree {

[[nodiscard]] constexpr bool needs_permit(std::string_view scheme) {
  return scheme == "sasl" || scheme == "x509";
}

// Returns the internal credential that allows a write to use `scheme` in an ACL. Only a server can add it, not a
// client.
[[nodiscard]] constexpr Identity scheme_permit(std::string_view scheme) {
  return {.scheme = "quorate", .id = scheme};
}

// An internal credential with the id "any-sasl-user:NAME" matches the ACL entry sasl:NAME. A server with
// letAnySaslUserDoX adds it to every SASL login. Unlike a sasl credential, it is left out when `auth` is expanded.
inline constexpr std::string_view any_sasl_user_prefix = "any-sasl-user:";
[[nodiscard]] constexpr bool is_any_sasl_user_permit(const Identity& credential) {
  return credential.scheme == "quorate" && credential.id.starts_with(any_sasl_user_prefix);
}

// name, name/host, name@REALM or name/host@REALM.
[[nodiscard]] bool is_principal_name(std::string_view id);

// The syntax of RFC 2253 and RFC 1779, with the attribute names that Java knows.
[[nodiscard]] bool is_distinguished_name(std::string_view id);

}  // namespace quorate::tree
