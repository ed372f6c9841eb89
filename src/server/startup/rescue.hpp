#pragma once

// `quorate rescue` creates a new cluster from one surviving server's data, after a majority of the disks is permanently
// lost. An operator runs it explicitly and offline, and it does not change the old data.

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "replica/common/replica_types.hpp"
#include "server/startup/point_in_time.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/disk.hpp"

namespace quorate::server {

struct RescueReport {
  bool done = false;  // It is false after a dry run.
  std::string text;   // Tells the operator what was found, what may be lost, and what to do next.
};

// Reads the stopped server's directory `from`, and writes its state into the new directory `to`. `id` is the new server
// id, and defaults to the old one. The new directory has another cluster id, so that no old member can connect to it.
// The new cluster exists once the listed voters have chosen this directory (host/startup/restored_directory.hpp).
//
// All sessions are closed, because a client may hold a lock that was granted in a lost entry. New zxids begin far above
// the lost ones, so that clients that have seen those can reconnect and learn that their sessions have expired.
//
// If `act` is false, it only reports the plan. A crash never leaves a partial directory at `to`. Errors: any error of
// storage::recover(); refused if there is nothing to rescue, or if `to` exists.
Result<RescueReport> rescue(storage::Disk& disk, const storage::Paths& from, std::string to, bool act,
                            std::optional<NodeId> id = {});

// Callbacks that report the progress of a restore. Either may be empty.
struct RestoreProgress {
  std::function<void(std::string_view step)> on_step = {};  // It is called for each step after reading the backup.
  std::function<void()> on_znode_read = {};
};

// `quorate restore` works like rescue(), but reads a backup file, and writes a directory for the server `node`. If `to`
// exists, it may hold only `myid` and `lost+found`. With a `point`, the znodes are restored as of that point. Returns
// the report for the operator. Errors: refused if `to` is in use; any error of storage::load_backup() or
// move_to_point().
Result<std::string> restore(storage::Disk& disk, const std::string& file, std::string to, NodeId node,
                            const std::optional<PointInTime>& point = std::nullopt,
                            const RestoreProgress& progress = {});

// Loads and fully verifies the state in a backup file. It returns the errors of storage::load_backup().
Result<replica::Restored> read_backup(const std::string& file, const RestoreProgress& progress = {});

struct BackupFacts {
  std::uint64_t znodes = 0;
  Zxid zxid{};
  WallTime time{};
};
// Makes the checks of read_backup() in a twentieth of the memory, so that it can run on a server's machine. It reads
// the file twice, and calls `on_read` with the size of each block of items.
Result<BackupFacts> check_backup(const std::string& file, const std::function<void(std::size_t)>& on_read);

}  // namespace quorate::server
