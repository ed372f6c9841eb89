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
// skipped. The text may be UTF-8, UTF-16 or Latin-1, and comments may be in any 8-bit encoding. Text without a secret
// is refused in every encoding (S-306). A binary file is one secret.
//
// Earlier releases treat every file that is not UTF-8 as binary. The raw bytes of such a file are therefore added as
// the last secret, which allows a rolling upgrade. Errors have the code `invalid`, and never quote the file.
Result<std::vector<std::string>> parse_cluster_secrets(std::string_view file);

}  // namespace quorate::server
