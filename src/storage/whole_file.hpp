#pragma once

// A small file that is written as a whole: after a crash the old one stands there or the new one.

#include <memory>
#include <string>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "storage/disk.hpp"

namespace quorate::storage {

// Durable, name and all, when it returns; the new file stays open. Any error is final, but for no_space.
Result<std::unique_ptr<File>> write_whole_file(Disk& disk, const std::string& directory, const std::string& name,
                                               ByteView bytes);

// Whether the file can be read, and holds exactly this text.
[[nodiscard]] bool holds_text(Disk& disk, const std::string& path, const std::string& text);

// To a new file, whose name is not durable yet. An error leaves none behind.
Result<void> copy_file(Disk& disk, const std::string& from, const std::string& to);

// Another name is enough, also for what cannot be read any more; only between two file systems it is copied, and then
// removed. At no time does neither directory name it; the caller syncs both.
Result<void> move_file(Disk& disk, const std::string& from, const std::string& to);

}  // namespace quorate::storage
