#pragma once

// Estimates how much memory a write will add to the tree, so that the tree's memory limit can be enforced in advance
// (S-206).

#include <cstddef>

#include "zookeeper/replica/common/submission.hpp"
#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

// Returns the bytes that count against the tree's memory limit. Fragmented free memory can be reused only by znodes of
// the same size, so it counts too, apart from an allowance of an eighth of `limit` (at least 16 MiB).
[[nodiscard]] std::size_t used_budget(const tree::Tree& tree, std::size_t limit);

// Returns a generous estimate of the bytes that the write adds if it succeeds. Returns 0 if it does not grow the tree,
// or cannot be decoded. Deletions inside a multi do not offset its creations. `scratch` and `request` are overwritten.
[[nodiscard]] std::size_t growth_of(const Submission& submission, const tree::Tree& tree, wire::DecodeScratch& scratch,
                                    wire::Request& request);

}  // namespace quorate::replica
