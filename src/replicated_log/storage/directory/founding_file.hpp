#pragma once

// Reads and writes the bootstrap record, which is a server's durable state in the bootstrap of its cluster
// (docs/internals/founding.md). The record is one file, and is always replaced as a whole.

#include <optional>
#include <string>

#include "replicated_log/paxos/founding.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

// Returns nothing if there is no record, as in a new directory or on a server that has always been standalone. If a
// member's record is damaged or missing, its copy is read instead. Errors: corrupt, unsupported, io.
Result<std::optional<paxos::FoundingState>> read_founding(const DataDirectory& directory);

// Combines the record with the identity file. A server that began standalone has no record, and counts as its cluster's
// only initial member, at `own_address`. Errors: as read_founding(), and corrupt if the two name different clusters.
Result<paxos::FoundingState> founding_state(const DataDirectory& directory, const std::string& own_address);

// The configuration with which the cluster's log begins. Every initial member is a voter.
[[nodiscard]] raft::Configuration founders_configuration(const paxos::Cluster& cluster);

// Writes the record durably. Every error except no_space is fatal.
Result<void> write_founding(const DataDirectory& directory, const paxos::FoundingState& state);

// Checks a member's record and its copy, bypassing the page cache, and rewrites a bad one from `state`. A member's
// record never changes. Returns a description of the damage, if there was any. A missing copy counts as damage only if
// `had_copy` is set. The errors are the same as for write_founding().
Result<std::optional<std::string>> scrub_founding(const DataDirectory& directory, const paxos::FoundingState& state,
                                                  bool had_copy = false);

}  // namespace quorate::storage
