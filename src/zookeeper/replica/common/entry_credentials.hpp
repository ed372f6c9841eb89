#pragma once

// The credentials that a client's write carries into the log. A write must have the same result on every replica and in
// every replay, regardless of local settings and version. So the client's server records what its settings allow in the
// entry, as special credentials called permits.

#include <span>
#include <string>
#include <vector>

#include "zookeeper/replica/common/submission.hpp"
#include "zookeeper/tree/common/types.hpp"

namespace quorate::replica {

// Returns the write's credentials, plus permits for the ACL `schemes` ("sasl", "x509") that this server enables. The
// result points into `write`, `schemes` and `storage`.
[[nodiscard]] tree::CredentialsView with_scheme_permits(const Submission& write, std::span<const std::string> schemes,
                                                        std::vector<tree::Identity>& storage);

}  // namespace quorate::replica
