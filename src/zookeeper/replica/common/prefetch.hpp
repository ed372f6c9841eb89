#pragma once

// Finds the paths of upcoming reads, for tree::PathPrefetch. This only affects speed.

#include <cstddef>

#include "support/base/bytes.hpp"
#include "zookeeper/tree/path_prefetch.hpp"

namespace quorate::replica {

// Adds the paths of up to `reads_max` reads from the start of a connection's `input`.
void add_reads(tree::PathPrefetch& prefetch, ByteView input, std::size_t reads_max);

// Prefetches the znodes of the reads at the start of `frames`.
void prefetch_reads(const tree::Tree& tree, ByteView frames);

}  // namespace quorate::replica
