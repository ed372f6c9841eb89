#pragma once

// Finds the paths of the reads that come next, for tree::PathPrefetch. Nothing here changes a result.

#include <cstddef>

#include "base/bytes.hpp"
#include "tree/path_prefetch.hpp"

namespace quorate::replica {

// Adds the paths of the reads with which a connection's unserved `input` begins, at most `reads_max` of them.
void add_reads(tree::PathPrefetch& prefetch, ByteView input, std::size_t reads_max);

// Starts loading the znodes of the reads with which `frames` begins.
void prefetch_reads(const tree::Tree& tree, ByteView frames);

}  // namespace quorate::replica
