#pragma once

// Estimates how much memory a write will add to the tree, so that the tree's memory limit can be enforced in advance
// (S-206).

#include <cstddef>

#include "replica/common/submission.hpp"
#include "tree/tree.hpp"
#include "wire/zookeeper/requests.hpp"

namespace quorate::replica {

// Returns how much of the memory limit `limit` the tree uses. Fragmented free memory counts where it exceeds an eighth
// of the limit, because only znodes of the same size can reuse it.
[[nodiscard]] std::size_t used_budget(const tree::Tree& tree, std::size_t limit);

// Returns a generous estimate of the bytes that the write adds if it succeeds. Returns 0 if it does not grow the tree,
// or cannot be decoded. Deletions inside a multi do not offset its creations. `scratch` and `request` are overwritten.
[[nodiscard]] std::size_t growth_of(const Submission& submission, const tree::Tree& tree, wire::DecodeScratch& scratch,
                                    wire::Request& request);

}  // namespace quorate::replica
