#pragma once

// The directory that a restore, a rescue or an accepted loss writes, and the stage of a start that settles what becomes
// of it. paxos/restore.hpp has the rules.

#include <functional>
#include <string>

#include "host/startup/start_options.hpp"
#include "paxos/founding.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::host {

[[nodiscard]] raft::LogId last_of(const raft::Recovered& log);

// Two states are the same backup if they end with the same entry of the same cluster.
[[nodiscard]] paxos::Backup identify_backup(const raft::Recovered& log, const formats::SnapshotHeader& header);

// Errors: refused if `path` exists, or the name under which write_new_directory() fills it.
Result<void> refuse_to_overwrite(storage::Disk& disk, const std::string& path);
// Has `fill` write a directory under another name, and then gives it this one. Half of a data directory would look like
// that of a server which has lost the rest.
Result<void> write_new_directory(storage::Disk& disk, const std::string& path,
                                 const std::function<Result<void>(const std::string& unfinished)>& fill);

// Writes a new data directory at `path` with the state of `node`, for the cluster and the voter that `header` names.
// The bootstrap record comes last. Errors: the disk's.
Result<void> write_restored(const formats::ContentFormat& format, storage::Disk& disk, const std::string& path,
                            node::Node& node, const formats::SnapshotHeader& header, const paxos::Backup& backup);

// Whether a restored server starts from its backup at once, because it lists no other voter and has joined no cluster.
[[nodiscard]] bool keeps_backup_unasked(const StartOptions& options, const paxos::FoundingState& state);

// `state` is the directory's bootstrap record, and holds a backup. Waits until the listed voters have chosen this copy,
// or a cluster has admitted this server. Afterwards the directory is that of a new cluster's only voter, or an empty
// one of a member. The directory's start has begun.
Started<void> finish_restore(const StartOptions& options, storage::DataDirectory& directory,
                             const paxos::FoundingState& state, StartEnvironment& environment);

}  // namespace quorate::host
