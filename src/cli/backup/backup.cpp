#include "cli/backup/backup.hpp"

#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>
#include <variant>
#include <vector>

#include "cli/backup/download.hpp"
#include "storage/backup_file.hpp"
#include "storage/posix_disk.hpp"

namespace quorate::cli::backup {

namespace {

// Reads the file back, and checks every checksum and item without building the tree.
Result<std::string> verify_backup(const std::string& path) {
  std::uint64_t znodes = 0;
  const storage::SnapshotSink sink{.reset = [] {},
                                   .item =
                                       [&znodes](const tree::SnapshotItem& item) {
                                         znodes += std::holds_alternative<tree::ZnodeImage>(item) ? 1U : 0U;
                                         return Result<void>();
                                       }};
  const Result<wire::SnapshotHeader> header = storage::load_backup(path, sink, {});
  if (!header) {
    return std::unexpected(header.error());
  }
  return fmt::format("{} znodes as of zxid 0x{:x}", znodes,
                     raw(header->zxid_base) + static_cast<std::int64_t>(raw(header->point.index)));
}

// Downloads into `file`, which is at `path`, and verifies it.
Result<std::string> fetch_backup(const Download& request, storage::File& file, const std::string& path) {
  std::uint64_t bytes = 0;
  Result<void> step = file.truncate(0);
  step = !step ? step : download(request, [&](std::string_view piece) {
    return file.write(std::exchange(bytes, bytes + piece.size()), piece);
  });
  if (step = step ? file.sync() : step; !step) {
    return std::unexpected(std::move(step.error()));
  }
  file.forget_contents();  // So that the disk is read, and not the cache.
  const Result<std::string> contents = verify_backup(path);
  return contents ? fmt::format("{}, {} bytes", *contents, bytes) : contents;
}

Result<std::string> fetch_from_any(const AdminAccess& options, storage::File& file, const std::string& path) {
  Error last{.code = ErrorCode::invalid, .message = "no server is named"};
  std::string reasons;
  for (const std::string& server : named_servers(options)) {
    const Result<std::string> admin = admin_port_of(options, server);
    Result<Download> request = admin ? plan_download(options, *admin) : std::unexpected(admin.error());
    if (request) {
      request->target.append(request->target.empty() ? "/commands" : "").append("/snapshot");
    }
    const Result<std::string> contents =
        request ? fetch_backup(*request, file, path) : std::unexpected(request.error());
    if (contents) {
      std::fputs(reasons.empty() ? "" : fmt::format("quorate backup: skipped:{}\n", reasons).c_str(), stderr);
      return fmt::format("{}, from {}", *contents, *admin);
    }
    reasons += fmt::format("\n  {}: {}", server, contents.error().message);
    last = {.code = request && contents.error().code == ErrorCode::invalid ? ErrorCode::refused : contents.error().code,
            .message = "no backup was made:" + reasons};
  }
  return std::unexpected(std::move(last));
}

}  // namespace

Result<std::string> take_backup(const BackupOptions& given) {
  const Result<AdminAccess> options = with_defaults(given);
  if (!options) {
    return std::unexpected(options.error());
  }
  if (!is_usable_login(options->auth)) {
    return failure(ErrorCode::invalid, "a backup needs the super user: set QUORATE_AUTH or --auth to super:PASSWORD");
  }
  std::error_code ignored;
  const std::filesystem::path target = std::filesystem::absolute(given.file, ignored);
  if (given.file.empty() || given.file == "-" ||
      (std::filesystem::exists(target, ignored) && !std::filesystem::is_regular_file(target, ignored))) {
    return failure(ErrorCode::invalid, fmt::format("\"{}\" is not the name of a regular file", given.file));
  }
  storage::PosixDisk disk;
  const std::string partial = fmt::format("{}.{}.partial", target.string(), ::getpid());
  const auto file = disk.open(partial, storage::Disk::Open::create_or_open);
  if (!file) {
    return std::unexpected(file.error());
  }
  const Result<std::string> contents = fetch_from_any(*options, **file, partial);
  Result<void> kept = contents ? disk.rename(partial, target.string()) : std::unexpected(contents.error());
  if (kept = kept ? disk.sync_directory(target.parent_path().string()) : kept; !kept) {
    (void)disk.remove(partial);
    return std::unexpected(std::move(kept.error()));
  }
  return fmt::format("OK: {} is verified: {}\n", given.file, *contents);
}

}  // namespace quorate::cli::backup
