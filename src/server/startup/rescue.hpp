#pragma once

// `quorate rescue`: disaster recovery. When most of a cluster's disks are gone for good, the data of one server
// that is left becomes the beginning of a new cluster. Offline, on purpose, and without touching what it reads.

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
  bool done = false;  // False: it was only a plan.
  std::string text;   // For a person: what was found, what may be lost, how to go on.
};

// Reads the stopped server's directory `from` and writes its state into the new directory `to`, for the server `id`,
// by default the same one. It has another cluster id, so that no old member can speak to it. That cluster exists once
// the listed voters have agreed on this directory (host/startup/restored_directory.hpp).
//
// All sessions are ended: who held a lock that was granted in an entry that is lost must not go on believing in it. Its
// zxids begin far beyond those that were lost, so that clients who saw them can come back and learn that.
//
// With `act` false it only says what it would do. Errors: those of reading (storage::recover()); refused: there is
// nothing to rescue, or `to` exists. A crash leaves nothing under the name `to`.
Result<RescueReport> rescue(storage::Disk& disk, const storage::Paths& from, std::string to, bool act,
                            std::optional<NodeId> id = {});

// Tells a person how far a restore has come. Either may be empty.
struct RestoreProgress {
  std::function<void(std::string_view step)> on_step = {};  // After the backup has been read.
  std::function<void()> on_znode_read = {};
};

// `quorate restore`: the same from a backup file, for the server `node`. `to` is created, or holds nothing but `myid`
// and `lost+found`. Returns the text for a person. Errors: those of storage::load_backup(); refused: `to` is in use.
// With a `point`, the znodes are those of that point, and the errors of move_to_point() are possible too.
Result<std::string> restore(storage::Disk& disk, const std::string& file, std::string to, NodeId node,
                            const std::optional<PointInTime>& point = std::nullopt,
                            const RestoreProgress& progress = {});

// The whole state in a backup file, with every check. Errors: those of storage::load_backup().
Result<replica::Restored> read_backup(const std::string& file, const RestoreProgress& progress = {});

struct BackupFacts {
  std::uint64_t znodes = 0;
  Zxid zxid{};
  WallTime time{};
};
// Makes the same checks in a twentieth of the memory, so that it can run beside a server. It reads the file twice, and
// tells `on_read` the bytes of each block of items.
Result<BackupFacts> check_backup(const std::string& file, const std::function<void(std::size_t)>& on_read);

}  // namespace quorate::server
