#pragma once

// Writes the new data directory for a restore, a rescue or an accepted loss. At its first start, finish_restore()
// settles whether a cluster starts from that directory. replicated_log/paxos/restore.hpp has the rules.

#include <functional>
#include <string>

#include "replicated_log/host/startup/start_options.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"

namespace quorate::host {

[[nodiscard]] raft::LogId last_of(const raft::Recovered& log);

// Two states are the same backup if they end with the same entry of the same cluster.
[[nodiscard]] paxos::Backup identify_backup(const raft::Recovered& log, const formats::SnapshotHeader& header);

// Returns the backup that results if a recovery adds state with the digest `additions`, which is 0 if it adds nothing.
// Servers that have added different state form no cluster, so the election cannot drop what one of them has added.
[[nodiscard]] paxos::Backup with_additions(paxos::Backup backup, std::uint64_t additions);

// Fails with ErrorCode::refused if `path` exists, or the temporary directory that write_new_directory() uses for it.
Result<void> refuse_to_overwrite(storage::Disk& disk, const std::string& path);
// Calls `fill` to write a directory under a temporary name, and then renames it to `path`. A half-written data
// directory would otherwise look like a damaged one.
Result<void> write_new_directory(storage::Disk& disk, const std::string& path,
                                 const std::function<Result<void>(const std::string& unfinished)>& fill);

// Writes a new data directory at `path` with the state of `node`, for the cluster and the voter that `header` names.
// The bootstrap record is written last. It returns disk errors.
Result<void> write_restored(const formats::ContentFormat& format, storage::Disk& disk, const std::string& path,
                            node::Node& node, const formats::SnapshotHeader& header, const paxos::Backup& backup);

// Whether a restored server starts from its backup at once, because it lists no other voter and has joined no cluster.
[[nodiscard]] bool keeps_backup_unasked(const StartOptions& options, const paxos::FoundingState& state);

// Whether the directory holds a backup that must not outvote newer members of its source. That is not so if the
// operator has given them up with --set-aside, or if the server has left its cluster by the rules of.
[[nodiscard]] bool yields_to_source(const storage::DataDirectory& directory, const paxos::FoundingState& state);

// Waits until the listed voters have chosen this copy of the backup, or a cluster has admitted this server. In the
// first case, the server becomes the only voter of a new cluster. In the second, it discards the backup and joins
// empty.
//
// `state` is the directory's bootstrap record, and must hold a backup. Call DataDirectory::begin_start() first.
Started<void> finish_restore(const StartOptions& options, storage::DataDirectory& directory,
                             const paxos::FoundingState& state, StartEnvironment& environment);

}  // namespace quorate::host
