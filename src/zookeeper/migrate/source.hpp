#pragma once

// ZooKeeper's version-2 directories on disk (zookeeper-files.md 2). They are only ever read.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"
#include "zookeeper/migrate/loader.hpp"

namespace quorate::migrate {

// Hashes that show whether ZooKeeper has written to its directories. Copying the directories or purging old files does
// not change them. A hash is 0 if there is no file of its kind.
struct Fingerprint {
  std::uint64_t snapshots = 0;  // A hash of the newest snapshot's name and of the epochs.
  std::uint64_t logs = 0;       // A hash of the newest log's name and contents.

  // Removing a directory's files altogether does not count as a change.
  [[nodiscard]] bool has_changed_since(const Fingerprint& before) const {
    return (snapshots != 0 && snapshots != before.snapshots) || (logs != 0 && logs != before.logs);
  }
  friend bool operator==(const Fingerprint&, const Fingerprint&) = default;
};

struct Source {
  DataFiles files;
  std::optional<std::uint32_t> current_epoch;  // Empty for a standalone server, which has no currentEpoch file.
  std::uint32_t accepted_epoch = 0;
  Fingerprint fingerprint;

  [[nodiscard]] bool is_empty() const { return files.snapshots.empty() && files.logs.empty(); }
};

// Quorate "seals" a ZooKeeper server, so that it cannot start, by replacing the number in its acceptedEpoch file with a
// message that has this prefix. The number is kept in the file `sealed_epoch_name` (M-303).
inline constexpr std::string_view seal_opening = "Sealed by Quorate";
inline constexpr const char* sealed_epoch_name = "acceptedEpoch.quorate";

struct Epochs {
  std::optional<std::uint32_t> current;
  std::uint32_t accepted = 0;  // ZooKeeper's acceptedEpoch, or its currentEpoch if that is higher.
};
// Reads the epoch files of a version-2 directory. Errors: io, corrupt.
Result<Epochs> read_epochs(const std::string& directory);
// Lists the files named <prefix><hexadecimal zxid>[.extension], in zxid order. Errors: io.
Result<std::vector<DataFile>> list_files(const std::string& directory, std::string_view prefix);
// Errors: not_found, io; refused above `bytes_max`.
Result<std::string> read_whole(const std::string& path, std::size_t bytes_max);
// Reads `bytes` bytes at `offset`, or fewer at the end of the file. Errors: not_found, io.
Result<std::string> read_part(const std::string& path, std::size_t offset, std::size_t bytes);

// Lists the files in the version-2 subdirectories of `data_directory` (dataDir) and `log_directory` (dataLogDir). The
// two may be equal, and either may be missing. Reading a file larger than `bytes_max` will fail. Errors: io; corrupt
// for a bad epoch file; invalid for logs in the snapshot directory or the reverse.
Result<Source> open_source(const std::string& data_directory, const std::string& log_directory, std::size_t bytes_max);

}  // namespace quorate::migrate
