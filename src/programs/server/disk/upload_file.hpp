#pragma once

// The file `last-upload` keeps the result that `quorate backup` has last reported, so that a restart hides no failure.
// The file `last-backup` keeps the time of the last complete backup, whether or not it had an upload.

#include <cstdint>
#include <string>

#include "support/base/result.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::server {

// A missing or unreadable file counts as no upload.
[[nodiscard]] admin::UploadReport read_last_upload(const std::string& data_directory);
Result<void> write_last_upload(const std::string& data_directory, const admin::UploadReport& upload);

// Times are milliseconds since 1970. A missing or unreadable file gives 0.
[[nodiscard]] std::uint64_t read_last_backup(const std::string& data_directory);
Result<void> write_last_backup(const std::string& data_directory, std::uint64_t time_ms);

}  // namespace quorate::server
