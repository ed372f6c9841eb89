#pragma once

// The format of a clusterSecretFile.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::server {

inline constexpr std::size_t cluster_secret_bytes_min = 16;
inline constexpr std::size_t cluster_secrets_max = 4;

// Returns the file's secrets, one per line and without surrounding white space. Empty lines and comments (#) are
// skipped. A file that is not text, or that holds no secret, is refused (S-306). Errors have the code `invalid`, and
// never quote the file.
Result<std::vector<std::string>> parse_cluster_secrets(std::string_view file);

}  // namespace quorate::server
