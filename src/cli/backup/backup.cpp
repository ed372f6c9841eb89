#include "cli/backup/backup.hpp"

#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>
#include <vector>

#include "cli/backup/admin_port.hpp"
#include "cli/backup/partial_file.hpp"
#include "cli/connect/progress.hpp"
#include "cli/connect/terminal.hpp"
#include "server/startup/backup_file.hpp"
#include "storage/posix_disk.hpp"

namespace quorate::cli::backup {

namespace {

// Downloads into `file`, which is at `path`, and verifies it.
Result<std::string> fetch_backup(AdminPort& port, storage::File& file, const std::string& path) {
  std::uint64_t bytes = 0;
  progress_step("downloading a snapshot", "bytes");
  Result<void> step = file.truncate(0);
  step = !step ? step : port.run_command("snapshot", [&](std::string_view piece) {
    progress_add(piece.size());
    return file.write(std::exchange(bytes, bytes + piece.size()), piece);
  });
  if (step = step ? file.sync() : step; !step) {
    return std::unexpected(std::move(step.error()));
  }
  file.forget_contents();  // Drop the page cache, so that verification reads from the disk.
  progress_step("verifying", "bytes");
  const Result<server::BackupFacts> backup = server::check_backup(path, progress_add);
  if (!backup) {
    return std::unexpected(backup.error());
  }
  return fmt::format("{} znodes as of zxid 0x{:x}, {} bytes, from {} of cluster {}", backup->znodes, raw(backup->zxid),
                     bytes, port.name(), backup->cluster_id);
}

Result<std::string> fetch_from_any(const ClusterTarget& target, storage::File& file, const std::string& path) {
  Error last{.code = ErrorCode::invalid, .message = "no server is named"};
  std::string reasons;
  for (const std::string& server : named_servers(target)) {
    Result<AdminPort> port = AdminPort::find(target, server);
    Result<std::string> contents = port ? fetch_backup(*port, file, path) : std::unexpected(port.error());
    if (contents) {
      const std::string note = fmt::format("quorate backup: skipped:{}\n", escape_controls(reasons, Lines::keep));
      progress_hide();
      std::fputs(reasons.empty() ? "" : note.c_str(), stderr);
      return contents;
    }
    reasons += fmt::format("\n  {}: {}", server, contents.error().message);
    last = {.code = port && contents.error().code == ErrorCode::invalid ? ErrorCode::refused : contents.error().code,
            .message = "no backup was made:" + reasons};
  }
  return std::unexpected(std::move(last));
}

}  // namespace

Result<std::string> take_backup(const BackupOptions& given) {
  const Result<ClusterTarget> cluster = find_admin_target(given.connection);
  if (!cluster) {
    return std::unexpected(cluster.error());
  }
  if (!has_login(*cluster)) {
    return failure(ErrorCode::invalid,
                   "a backup needs the super user: set QUORATE_AUTH or --auth to super:PASSWORD, or log in with SASL "
                   "or a certificate");
  }
  std::error_code ignored;
  const std::filesystem::path target = std::filesystem::absolute(given.file, ignored);
  if (given.file.empty() || given.file == "-" ||
      (std::filesystem::exists(target, ignored) && !std::filesystem::is_regular_file(target, ignored))) {
    return failure(ErrorCode::invalid, fmt::format("\"{}\" is not the name of a regular file", given.file));
  }
  const ProgressLine progress("backup");
  storage::PosixDisk disk;
  PartialFile partial(disk, target.string());
  const auto file = partial.open();
  if (!file) {
    return std::unexpected(file.error());
  }
  const Result<std::string> contents = fetch_from_any(*cluster, **file, partial.path());
  Result<void> kept = contents ? disk.rename(partial.path(), target.string()) : std::unexpected(contents.error());
  if (kept = kept ? disk.sync_directory(target.parent_path().string()) : kept; !kept) {
    return std::unexpected(std::move(kept.error()));
  }
  return fmt::format("OK: {} is verified: {}\n", given.file, *contents);
}

}  // namespace quorate::cli::backup
