#pragma once

// A small file that is written as a whole: after a crash the old one stands there or the new one.

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "storage/disk.hpp"

namespace quorate::storage {

// Durable, name and all, when it returns; the new file stays open. After an error of the environment the old file is in
// place. Any other error is final.
Result<std::unique_ptr<File>> write_whole_file(Disk& disk, const std::string& directory, const std::string& name,
                                               ByteView bytes);

// The file's first `bytes_max` bytes; empty if there is no such file.
Result<std::optional<std::string>> read_small_file(Disk& disk, const std::string& path, std::size_t bytes_max);

// To a new file, whose name is not durable yet. An error leaves none behind.
Result<void> copy_file(Disk& disk, const std::string& from, const std::string& to);

// Another name is enough, also for what cannot be read any more; only between two file systems it is copied, and then
// removed. At no time does neither directory name it; the caller syncs both.
Result<void> move_file(Disk& disk, const std::string& from, const std::string& to);

}  // namespace quorate::storage
