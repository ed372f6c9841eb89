#include "programs/server/disk/upload_file.hpp"

#include <fmt/format.h>

#include "replicated_log/storage/posix_disk.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/text.hpp"

namespace quorate::server {
namespace {

std::string read_backup_note(const std::string& path) {
  constexpr std::size_t bytes_max = 64;
  storage::PosixDisk disk;
  return storage::read_small_file(disk, path, bytes_max).value_or(std::nullopt).value_or("");
}

Result<void> write_backup_note(const std::string& directory, const char* name, const std::string& text) {
  storage::PosixDisk disk;
  const auto file = storage::write_whole_file(disk, directory, name, text);
  return file ? Result<void>() : std::unexpected(file.error());
}

std::uint64_t time_of_backup_note(const std::string& text) {
  return parse_number<std::uint64_t>(text.substr(0, text.find_first_of(" \n"))).value_or(0);
}

}  // namespace

admin::UploadReport read_last_upload(const std::string& data_directory) {
  const std::string text = read_backup_note(data_directory + "/last-upload");
  return {.time_ms = time_of_backup_note(text), .has_failed = text.ends_with(" failed\n")};
}

Result<void> write_last_upload(const std::string& data_directory, const admin::UploadReport& upload) {
  return write_backup_note(data_directory, "last-upload",
                           fmt::format("{} {}\n", upload.time_ms, upload.has_failed ? "failed" : "ok"));
}

std::uint64_t read_last_backup(const std::string& data_directory) {
  return time_of_backup_note(read_backup_note(data_directory + "/last-backup"));
}

Result<void> write_last_backup(const std::string& data_directory, std::uint64_t time_ms) {
  return write_backup_note(data_directory, "last-backup", fmt::format("{}\n", time_ms));
}

}  // namespace quorate::server
