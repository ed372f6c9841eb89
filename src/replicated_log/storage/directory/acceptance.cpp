#include "replicated_log/storage/directory/acceptance.hpp"

#include <fmt/format.h>

#include "replicated_log/storage/whole_file.hpp"
#include "support/base/text.hpp"

namespace quorate::storage {

namespace {

// The leading zeros hide this file from release 0.3.0, which would accept the loss without ending the sessions.
std::string acceptance_name(const StoredLoss& loss) {
  return fmt::format("accept-loss-{:020}", loss.first_segment);
}

}  // namespace

Result<void> write_acceptance(const DataDirectory& directory, const StoredLoss& loss, WallTime now) {
  Disk& disk = directory.disk();
  if (auto made = disk.make_directory(directory.salvage_directory()); !made) {
    return made;
  }
  const auto written = write_whole_file(disk, directory.salvage_directory(), acceptance_name(loss),
                                        fmt::format("accepted\ntime {}\n", raw(now)));
  return written ? Result<void>{} : std::unexpected(written.error());
}

Result<void> withdraw_acceptance(const DataDirectory& directory) {
  return remove_files(directory.disk(), directory.salvage_directory(), "accept-loss-");
}

Result<bool> lapse_acceptance(const DataDirectory& directory, const StoredLoss& loss, WallTime now) {
  constexpr std::int64_t valid_ms = 3'600'000;
  constexpr std::size_t file_bytes_max = 64;
  const std::string path = directory.salvage_directory() + "/" + acceptance_name(loss);
  const Result<std::optional<std::string>> text = read_small_file(directory.disk(), path, file_bytes_max);
  if (!text || !*text) {
    return text ? Result<bool>(false) : std::unexpected(text.error());
  }
  // Release 0.4.0 has written no time into the file.
  const auto created_ms = static_cast<std::int64_t>(directory.disk().birth_of(path) / 1'000'000);
  const std::int64_t time = parse_number<std::int64_t>(value_after(**text, "time ")).value_or(created_ms);
  if (time > raw(now) - valid_ms && time < raw(now) + valid_ms) {
    return false;
  }
  const Result<void> removed = remove_files(directory.disk(), directory.salvage_directory(), acceptance_name(loss));
  return removed ? Result<bool>(true) : std::unexpected(removed.error());
}

}  // namespace quorate::storage
