#pragma once

// The credentials that a client's write carries into the log. Every replica and every replay must decide a write alike,
// whatever its own configuration and version, so what the client's server allows travels in the entry as a permit.

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "replica/common/submission.hpp"
#include "tree/common/types.hpp"

namespace quorate::replica {

// The write's credentials for a server that enables `schemes` ("sasl", "x509") in a cluster at `feature_level`. The
// result views the submission, `schemes` and `storage`.
[[nodiscard]] tree::CredentialsView with_scheme_permits(const Submission& write, std::span<const std::string> schemes,
                                                        std::uint32_t feature_level,
                                                        std::vector<tree::Identity>& storage);

}  // namespace quorate::replica
