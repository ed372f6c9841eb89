#include "cli/backup/backup.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>
#include <variant>
#include <vector>

#include "cli/backup/download.hpp"
#include "cli/connect/text.hpp"
#include "cli/status/leader.hpp"
#include "cli/up/access.hpp"
#include "client/io/tls_connector.hpp"
#include "storage/backup_file.hpp"
#include "storage/posix_disk.hpp"

namespace quorate::cli::backup {

namespace {

constexpr std::uint16_t standard_admin_port = 8080;

std::string exported(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// Applies the defaults. The password of `quorate up` is sent to its own servers only.
Result<BackupOptions> with_defaults(BackupOptions options) {
  if (options.admin.empty() && options.servers.empty() && !options.up_directory) {
    options.servers = exported("QUORATE_SERVER");
  }
  if (options.admin.empty() && options.servers.empty()) {
    const std::string directory = options.up_directory.value_or("data");
    if (const std::optional<up::Access> access = up::read_access(directory)) {
      options.servers = access->servers;
      options.auth = options.auth.empty() ? access->auth : options.auth;
    } else if (options.up_directory || up::has_access(directory)) {
      return failure(ErrorCode::invalid,
                     fmt::format("{}/operator, which quorate up writes, cannot be read", directory));
    } else {
      options.admin = "127.0.0.1";
    }
  }
  options.auth = options.auth.empty() ? exported("QUORATE_AUTH") : options.auth;
  if (options.auth.starts_with("digest:") && std::ranges::count(options.auth, ':') > 1) {
    options.auth.erase(0, options.auth.find(':') + 1);
  }
  if (!options.auth.contains(':') || std::ranges::any_of(options.auth, [](unsigned char c) { return c < ' '; })) {
    return failure(ErrorCode::invalid, "a backup needs the super user: set QUORATE_AUTH or --auth to super:PASSWORD");
  }
  return options;
}

// The admin port of the server whose client port is `server`, in the form of --admin.
Result<std::string> ask_admin_port(const BackupOptions& options, std::string_view server) {
  const auto tls = client::TlsConnector::open(options.tls);
  const auto destinations = tls ? client::resolve_servers(server, *tls) : std::unexpected(tls.error());
  if (!destinations) {
    return std::unexpected(destinations.error());
  }
  std::string why = "no answer on this client port";
  for (const client::Destination& destination : *destinations) {
    constexpr std::string_view key = "admin.serverPort=";
    const std::string conf = ask_word(destination, "conf", &why);
    why = conf.empty() ? why : "its admin port is not open, or conf is not enabled; use --admin";
    for (const std::string_view line : pieces_of(conf, '\n')) {
      if (const auto port =
              line.starts_with(key) ? whole_number<std::uint16_t>(line.substr(key.size())) : std::nullopt) {
        const std::string& host = destination.host;
        return fmt::format("{}{}:{}", conf.contains("\nadmin.forceHttps=true") ? "https://" : "",
                           host.contains(':') ? "[" + host + "]" : host, *port);
      }
    }
  }
  return failure(ErrorCode::refused, why);
}

Result<Download> plan_download(const BackupOptions& options, std::string_view admin) {
  zk::TlsOptions https = admin.starts_with("http://") ? zk::TlsOptions{} : options.tls;
  https.enabled = https.enabled || admin.starts_with("https://");
  admin.remove_prefix(admin.starts_with("https://") || admin.starts_with("http://") ? admin.find("//") + 2 : 0);
  const std::size_t slash = std::min(admin.find('/'), admin.size());
  std::string_view prefix = admin.substr(slash);  // admin.commandURL
  prefix.remove_suffix(prefix.ends_with('/') ? 1 : 0);
  Result<net::HostPort> server = net::parse_host_port(admin.substr(0, slash), standard_admin_port);
  if (!server || std::ranges::any_of(admin, [](unsigned char c) { return c <= ' '; })) {
    return failure(ErrorCode::invalid, "--admin takes host:port or https://host:port");
  }
  auto tls = client::TlsConnector::open(https);
  if (!tls) {
    return std::unexpected(std::move(tls.error()));
  }
  return Download{.server = std::move(*server),
                  .tls = std::move(*tls),
                  .target = fmt::format("{}/snapshot", prefix.empty() ? "/commands" : prefix),
                  .authorization = "digest " + options.auth};
}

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

Result<std::string> fetch_from_any(const BackupOptions& options, storage::File& file, const std::string& path) {
  const bool is_named = !options.admin.empty();
  const std::string list = is_named ? options.admin : options.servers.substr(0, options.servers.find('/'));
  Error last{.code = ErrorCode::invalid, .message = "no server is named"};
  std::string reasons;
  for (const std::string_view server : pieces_of(list, ',')) {
    const Result<std::string> admin =
        is_named ? Result<std::string>(std::string(server)) : ask_admin_port(options, server);
    const Result<Download> request = admin ? plan_download(options, *admin) : std::unexpected(admin.error());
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
  const Result<BackupOptions> options = with_defaults(given);
  if (!options) {
    return std::unexpected(options.error());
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
