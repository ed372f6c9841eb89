#include "programs/rsm/member/application_claim.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <vector>

#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/checksum.hpp"

namespace quorate::rsm {

namespace {

// Returns the file's contents. The checksum distinguishes a damaged file from another application's name.
std::string claim_of(std::string_view application) {
  return fmt::format("{}\n{:016x}\n", application, checksum(application));
}

bool is_claim(const std::string& text) {
  const std::size_t tail_bytes = claim_of("").size();
  return text.size() > tail_bytes && text == claim_of(text.substr(0, text.size() - tail_bytes));
}

}  // namespace

quorate::Result<bool> read_claim(storage::Disk& disk, const std::string& directory, const std::string& application) {
  constexpr std::size_t claim_bytes_max = 512;
  const std::string path = directory + "/" + application_file;
  const auto read = storage::read_small_file(disk, path, claim_bytes_max);
  if (!read && !storage::is_damage(read.error())) {
    return std::unexpected(read.error());
  }
  const std::string claim = read.value_or(std::nullopt).value_or(std::string());
  if (claim != claim_of(application) && is_claim(claim)) {
    return failure(ErrorCode::refused,
                   fmt::format("{} does not name the application \"{}\"; choose another directory", path, application));
  }
  return is_claim(claim);
}

quorate::Result<void> write_claim(storage::Disk& disk, const std::string& directory, const std::string& application) {
  const auto written = storage::write_whole_file(disk, directory, application_file, claim_of(application));
  return written ? quorate::Result<void>() : std::unexpected(written.error());
}

quorate::Result<bool> claim_directory(storage::Disk& disk, const std::string& directory,
                                      const std::string& application) {
  const quorate::Result<void> made = disk.make_directory(directory);
  const quorate::Result<std::vector<std::string>> names = made ? disk.list(directory) : std::unexpected(made.error());
  quorate::Result<bool> is_claimed = names ? read_claim(disk, directory, application) : std::unexpected(names.error());
  if (!is_claimed || *is_claimed || std::ranges::count(*names, "identity") > 0) {
    return is_claimed;
  }
  const auto is_foreign = [](const std::string& name) {
    return name != "lost+found" && !name.starts_with(std::string(application_file) + ".");
  };
  if (const auto found = std::ranges::find_if(*names, is_foreign); found != names->end()) {
    return failure(
        ErrorCode::refused,
        fmt::format("{} holds \"{}\", and is not a member's directory; choose an empty one", directory, *found));
  }
  const quorate::Result<void> written = write_claim(disk, directory, application);
  return written ? quorate::Result<bool>(true) : std::unexpected(written.error());
}

}  // namespace quorate::rsm
