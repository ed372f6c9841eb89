#pragma once

// Finds the paths of the operations that come next, for tree::PathPrefetch. Nothing here changes a result.

#include <cstddef>
#include <span>

#include "base/bytes.hpp"
#include "raft/entry.hpp"
#include "tree/path_prefetch.hpp"

namespace quorate::replica {

// Starts loading what the first `PathPrefetch::paths_max` of `entries` will touch when they are applied.
void prefetch_writes(const tree::Tree& tree, std::span<const raft::Entry> entries);

// Adds the paths of the reads with which a connection's unserved `input` begins, at most `reads_max` of them.
void add_reads(tree::PathPrefetch& prefetch, ByteView input, std::size_t reads_max);

// Starts loading the znodes of the reads with which `frames` begins.
void prefetch_reads(const tree::Tree& tree, ByteView frames);

}  // namespace quorate::replica
