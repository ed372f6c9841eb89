#pragma once

// Helpers that write, read, copy and move whole files.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "replicated_log/storage/disk.hpp"
#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

// Writes `bytes` at `offset`, and then syncs the file.
Result<void> write_durably(File& file, std::uint64_t offset, ByteView bytes);

// Creates or replaces a small file atomically, so a crash leaves either the old file or the new one.
// Returns the open file once its contents and its name are durable. After an environmental error the old file is still
// in place. Any other error is fatal.
Result<std::unique_ptr<File>> write_whole_file(Disk& disk, const std::string& directory, const std::string& name,
                                               ByteView bytes);

// Returns at most the first `bytes_max` bytes of the file, or nothing if it does not exist.
Result<std::optional<std::string>> read_small_file(Disk& disk, const std::string& path, std::size_t bytes_max);

// Copies `from` to the new file `to`, and syncs its contents but not its directory. A failed copy is removed.
Result<void> copy_file(Disk& disk, const std::string& from, const std::string& to);

// Moves a file by renaming it, which also works if it is unreadable. Between two file systems it copies the file and
// then removes the original. At least one of the two names always exists. The caller syncs both directories.
Result<void> move_file(Disk& disk, const std::string& from, const std::string& to);

// Durably renames the file or folder `name` from `directory` into `folder`, which it creates. It does nothing if there
// is no such name.
Result<void> move_if_present(Disk& disk, const std::string& directory, const std::string& folder,
                             const std::string& name);

// Returns the names in a folder, or none if it does not exist.
Result<std::vector<std::string>> list_if_present(Disk& disk, const std::string& folder);

// Removes a file or an empty folder, and then syncs the directory that held it.
Result<void> remove_durably(Disk& disk, const std::string& path);

// Durably removes the files and empty folders in `folder` whose names begin with `prefix`. The folder need not exist.
Result<void> remove_files(Disk& disk, const std::string& folder, std::string_view prefix = {});

}  // namespace quorate::storage
