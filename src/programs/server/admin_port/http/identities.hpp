#pragma once

// Which ZooKeeper identities can log in on the admin port.

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "programs/server/admin_port/http/loop_link.hpp"
#include "programs/server/config/config.hpp"
#include "support/net/http/message.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::server {

// Returns the schemes, out of digest, sasl and x509, that this server can check over HTTP.
[[nodiscard]] std::vector<std::string_view> login_schemes(const Config& config);

// Returns the identity for `secret` ("user:password") or for the request's certificate, or nullopt if there
// is none. Any digest secret yields an identity, so check it with KnownLogins unless it is the super user's.
[[nodiscard]] std::optional<replica::VerifiedIdentity> claimed_identity(const Config& config, std::string_view scheme,
                                                                        std::string_view secret,
                                                                        const net::http::Request& request);

// Returns the name of the super user or operator that the header "Authorization" proves, or a refusal in ZooKeeper's
// words. Unlike in ZooKeeper, the ACL of the root grants nothing here, because it is usually open.
[[nodiscard]] std::expected<std::string, HttpRefusal> check_super_user(const Config& config,
                                                                       const tree::AccessTable& rules,
                                                                       const net::http::Request& request);

}  // namespace quorate::server
