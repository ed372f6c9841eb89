#pragma once

// A seal keeps a ZooKeeper server from starting, by replacing version-2/acceptedEpoch with a text message (M-303). The
// two files are swapped atomically, because ZooKeeper would recreate a missing acceptedEpoch and start.

#include <string>

#include "migrate/live/sealer.hpp"

namespace quorate::migrate {

// Errors: io, with advice for the operator.
Result<VoterHost::SealState> read_seal_files(const std::string& directory);
// These do nothing if the directory is already in the wanted state. An empty cluster id marks an operator's manual
// seal.
Result<void> seal_directory(const std::string& directory, const Seal& seal);
Result<void> unseal_directory(const std::string& directory);
// Exchanges two scratch files, to find out whether a seal could be made. NFS, for one, cannot do that.
Result<void> try_exchange(const std::string& directory);
// Removes the file that an earlier seal left behind. The directory must not be sealed.
Result<void> remove_seal_trace(const std::string& directory);

// A separate dataLogDir can get a second seal: a file named like a snapshot, since ZooKeeper refuses to start with a
// snapshot among its logs. Errors: io; refused if the directory has real snapshots, and so is also the dataDir.
Result<void> check_log_directory(const std::string& directory);
Result<void> seal_log_directory(const std::string& directory);
Result<void> unseal_log_directory(const std::string& directory);

}  // namespace quorate::migrate
