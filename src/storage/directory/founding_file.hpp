#pragma once

// A server's part in the founding of its cluster (docs/internals/founding.md), in one file that is replaced as a whole.

#include <optional>
#include <string>

#include "base/result.hpp"
#include "paxos/founding.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::storage {

// nullopt: there is none, as in a new directory and in one whose server always ran alone. Errors: corrupt, unsupported
// io. A member's record that is damaged or missing is read from its copy.
Result<std::optional<paxos::FoundingState>> read_founding(const DataDirectory& directory);

// Combines the record with the identity file. A server that began standalone has no record, and counts as its cluster's
// only initial member, at `own_address`. Errors: as read_founding(), and corrupt if the two name different clusters.
Result<paxos::FoundingState> founding_state(const DataDirectory& directory, const std::string& own_address);

// The configuration with which the cluster's log begins. Every initial member is a voter.
[[nodiscard]] raft::Configuration founders_configuration(const paxos::Cluster& cluster);

// Durable when it returns. An error is final, but for no_space.
Result<void> write_founding(const DataDirectory& directory, const paxos::FoundingState& state);

// For a member, whose record never changes: makes sure that it stands in two files, reading both past the page cache.
// Returns the damage that it has repaired; a missing copy is none. Errors: as write_founding().
// A missing copy counts as a fault only if `had_copy`.
Result<std::optional<std::string>> scrub_founding(const DataDirectory& directory, const paxos::FoundingState& state,
                                                  bool had_copy = false);

}  // namespace quorate::storage
