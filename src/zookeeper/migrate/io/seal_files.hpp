#pragma once

// A seal keeps a ZooKeeper server from starting, by replacing version-2/acceptedEpoch with a file that holds a text
// message (M-303). The old and new files are swapped atomically, because ZooKeeper would recreate a missing
// acceptedEpoch and start.

#include <string>
#include <string_view>

#include "zookeeper/migrate/live/sealer.hpp"

namespace quorate::migrate {

// Returns whether the version-2 `directory` is sealed. Errors: io, with advice for the operator.
Result<VoterHost::SealState> read_seal_files(const std::string& directory);
// These add or remove the seal, and do nothing if the directory is already in the wanted state. `seal.cluster_id` is
// empty if an operator seals the server by hand.
Result<void> seal_directory(const std::string& directory, const Seal& seal);
Result<void> unseal_directory(const std::string& directory);
// Tests with two scratch files whether the file system can swap files atomically, which sealing requires. NFS cannot.
Result<void> try_exchange(const std::string& directory);
// Removes the file that an earlier seal left behind. The directory must not be sealed.
Result<void> remove_seal_trace(const std::string& directory);

// These seal a dataLogDir that is separate from dataDir. The seal is a file named like a snapshot, because ZooKeeper
// refuses to start with a snapshot among its logs. Errors: io; refused if the directory has real snapshots, which means
// that it is also the dataDir.
Result<void> check_log_directory(const std::string& directory);
Result<void> seal_log_directory(const std::string& directory);
Result<void> unseal_log_directory(const std::string& directory);

// Replaces the file with one that holds `text`, and syncs it but not its directory. Everybody may read it. Errors: io.
Result<void> write_seal_file(const std::string& path, std::string_view text);

// "cannot VERB PATH", with the reason that errno gives.
[[nodiscard]] std::unexpected<Error> seal_failure(std::string_view verb, const std::string& path);

}  // namespace quorate::migrate
