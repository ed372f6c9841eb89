#pragma once

// How much a write adds to the tree's memory, before it is executed: what a budget for the tree needs to know (S-206).

#include <cstddef>

#include "replica/common/submission.hpp"
#include "tree/tree.hpp"
#include "wire/zookeeper/requests.hpp"

namespace quorate::replica {

// How much of a budget of `limit` bytes the tree has used. Free memory between its znodes counts as far as it exceeds
// an eighth of the budget, because only znodes of the same size can use it again.
[[nodiscard]] std::size_t used_budget(const tree::Tree& tree, std::size_t limit);

// About, and rather more than less, as if it succeeds. 0: it does not grow the tree, or cannot be decoded. Deletions
// inside a multi are not counted against its creations. `scratch` and `request` are overwritten.
[[nodiscard]] std::size_t growth_of(const Submission& submission, const tree::Tree& tree, wire::DecodeScratch& scratch,
                                    wire::Request& request);

}  // namespace quorate::replica
