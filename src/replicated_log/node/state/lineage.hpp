#pragma once

// A quorum whose disks are set back uses its terms and indexes again, so those no longer identify an entry. These
// functions keep and compare lineages, which do (docs/internals/spec/lineage.md).

#include "replicated_log/formats/peer/standing.hpp"
#include "replicated_log/raft/common/log.hpp"
#include "replicated_log/raft/common/types.hpp"

namespace quorate::node {

// Returns the part of the lineage up to `index`.
[[nodiscard]] formats::Lineage lineage_through(formats::Lineage lineage, Index index);

// Returns whether a log with this lineage is certain to have another term at the index of `position`, now or once it
// has grown that far. Only its entries up to `limit` count.
[[nodiscard]] bool contradicts(const formats::Lineage& lineage, raft::LogId position, Index limit = Index{UINT64_MAX});

// Returns whether the two logs cannot both exist on disks that have kept what they confirmed.
[[nodiscard]] bool have_forked(const formats::Standing& one, const formats::Standing& other);

// Returns the lineage of a log on disk. `stored` is that of its snapshot.
[[nodiscard]] formats::Lineage lineage_of(const raft::Recovered& log, formats::Lineage stored);

// Brings the lineage up to date with the log. Returns whether anything but its last index has changed. Call it before
// new entries leave the memory.
bool follow_log(formats::Lineage& lineage, const raft::Log& log);

}  // namespace quorate::node
