#pragma once

// ZooKeeper's version-2 directories on disk (zookeeper-files.md 2). They are only ever read.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "migrate/loader.hpp"

namespace quorate::migrate {

// Changes whenever ZooKeeper has written to its directories, but not when they are copied or old files are purged.
// Each part is 0 if there is no such file.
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
  std::optional<std::uint32_t> current_epoch;  // Only members of an ensemble have the epoch files.
  std::uint32_t accepted_epoch = 0;
  Fingerprint fingerprint;

  [[nodiscard]] bool is_empty() const { return files.snapshots.empty() && files.logs.empty(); }
};

// On a sealed server, acceptedEpoch holds a message with this prefix, which keeps ZooKeeper from starting. The real
// epoch is in the file sealed_epoch_name (M-303).
inline constexpr std::string_view seal_opening = "Sealed by Quorate";
inline constexpr const char* sealed_epoch_name = "acceptedEpoch.quorate";

struct Epochs {
  std::optional<std::uint32_t> current;
  std::uint32_t accepted = 0;  // No lower than `current`.
};
// Reads the epoch files of a version-2 directory. Errors: io, corrupt.
Result<Epochs> read_epochs(const std::string& directory);
// Lists the files named <prefix><hexadecimal zxid>[.extension], in zxid order. Errors: io.
Result<std::vector<DataFile>> list_files(const std::string& directory, std::string_view prefix);
// Errors: not_found, io; refused above `bytes_max`.
Result<std::string> read_whole(const std::string& path, std::size_t bytes_max);
// Reads `bytes` bytes at `offset`, or fewer at the end of the file. Errors: not_found, io.
Result<std::string> read_part(const std::string& path, std::size_t offset, std::size_t bytes);

// Lists version-2 in `data_directory` (dataDir) and `log_directory` (dataLogDir, or the same string); either may be
// missing. A file above `bytes_max` is refused when it is read. Errors: io; corrupt for an epoch file; invalid if the
// files lie in the wrong one of two directories.
Result<Source> open_source(const std::string& data_directory, const std::string& log_directory, std::size_t bytes_max);

}  // namespace quorate::migrate
