#pragma once

// The ids that scheme `digest` makes of secrets (protocol 6.3).

#include <string>

#include "base/bytes.hpp"

namespace quorate::replica {

// Whether `algorithm` names a hash function that is there: SHA1, SHA-256, SHA-512, SHA3-256 and so on.
[[nodiscard]] bool is_digest_algorithm(const std::string& algorithm);

// user ":" base64(hash(secret)); the hash covers the whole secret as sent. The algorithm has to be there.
[[nodiscard]] std::string digest_id(ByteView secret, const std::string& algorithm);

}  // namespace quorate::replica
