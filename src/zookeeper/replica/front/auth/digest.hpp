#pragma once

// Computes the ids of the `digest` ACL scheme from "user:password" secrets (protocol 6.3).

#include <string>

#include "support/base/bytes.hpp"

namespace quorate::replica {

// Whether `algorithm` names an available hash function, such as SHA1, SHA-256, SHA-512 or SHA3-256.
[[nodiscard]] bool is_digest_algorithm(const std::string& algorithm);

// Returns user ":" base64(hash(secret)). The hash covers the whole secret as sent. The algorithm must be available.
[[nodiscard]] std::string digest_id(ByteView secret, const std::string& algorithm);

}  // namespace quorate::replica
