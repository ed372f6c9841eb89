#pragma once

#include <optional>
#include <span>
#include <string>

#include "zookeeper/replica/front/auth/identity.hpp"

namespace quorate::server {

// Returns the identity of a client whose certificate has been verified. `chain` is in DER, and starts with that
// certificate. One that has only alternative names gives no identity, because all such clients would share it.
[[nodiscard]] std::optional<replica::VerifiedIdentity> certificate_login(const std::string& subject,
                                                                         std::span<const std::string> chain,
                                                                         const std::string& super_user);

}  // namespace quorate::server
