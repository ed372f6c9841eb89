#pragma once

// Restores ZooKeeper's state from its snapshots and logs (zookeeper-files.md 5), and refuses any damage that may have
// cost an acknowledged write. It does no I/O of its own.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "support/base/result.hpp"
#include "zookeeper/migrate/data_tree.hpp"

namespace quorate::migrate {

struct DataFile {
  std::string path;
  std::int64_t zxid = 0;  // The zxid in the file name. It is not negative.
};

struct DataFiles {
  std::vector<DataFile> snapshots;  // Ascending by zxid.
  std::vector<DataFile> logs;       // Ascending by zxid.
  std::function<Result<std::string>(const std::string& path)> read;
  // The path of dataDir/version-2 or dataLogDir/version-2 if that directory does not exist, and otherwise empty.
  std::string missing_data_directory = {};
  std::string missing_log_directory = {};
};

struct LoadOptions {
  std::uint64_t secret = 0;          // The key for hashing znode names.
  std::size_t bytes_max = SIZE_MAX;  // The size limit of a decompressed snapshot.
  bool accepts_loss = false;         // Damage that may have cost writes is only a warning.
  bool ignores_digest = false;       // A digest mismatch is only a warning.
  bool trusts_empty = false;         // snapshot.trust.empty
  bool has_353_ttls = false;         // emulate353TTLNodes
  // Accept logs that end before the snapshot does (Loaded::is_partial). Set this only if the cluster can start from
  // another server's data.
  bool accepts_partial = false;
  bool trusts_logs = false;     // Only warn about signs of incomplete logs that may have a harmless cause.
  bool is_of_ensemble = false;  // The files come from an ensemble member, not a standalone server.
  std::function<void(const std::string&)> progress = {};
};

enum class DigestCheck : std::uint8_t { none_recorded, matches, differs };

// ZooKeeper's state after its last transaction. It satisfies everything that Quorate requires of a tree.
struct Loaded {
  std::unique_ptr<DataTree> tree;
  std::int64_t last_zxid = 0;
  std::string snapshot;  // The path of the loaded snapshot, or empty if there was none.
  std::size_t transactions = 0;
  std::vector<Stamp> history;  // The zxid and time of every transaction read, ascending.
  DigestCheck digest = DigestCheck::none_recorded;
  bool has_loss = false;  // Writes may be missing, because damage was accepted or there is no log.
  // True if a snapshot contains transactions beyond the end of the logs, as on a follower that applies faster than it
  // flushes. `last_zxid` is then the newest such transaction. The tree may be inconsistent, so a cluster must not start
  // from it.
  bool is_partial = false;
  std::vector<std::string> warnings;

  // Reports damage that may have lost writes. Fails with `corrupt`, or only adds a warning if `options` accept the
  // loss. Does nothing if `is_partial` is set, because such a tree is known to be incomplete.
  Result<void> lose(const LoadOptions& options, const std::string& what);
};

// Fails with `corrupt` for damage, and the message gives the file, the offset and what would be lost. Fails with
// `refused` for data that Quorate cannot hold. Errors of `files.read` are passed on.
Result<Loaded> load(const DataFiles& files, const LoadOptions& options);

}  // namespace quorate::migrate
