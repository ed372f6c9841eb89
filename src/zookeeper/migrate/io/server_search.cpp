#include "zookeeper/migrate/io/server_search.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <linux/magic.h>
#include <ranges>
#include <sys/vfs.h>
#include <utility>
#include <vector>

#include "zookeeper/migrate/source.hpp"

namespace quorate::migrate {
namespace {

struct OpenLogs {
  bool has_own = false;
  std::string foreign = {};
};

OpenLogs logs_written_by(const Process& process, const std::string& log_directory) {
  namespace fs = std::filesystem;
  OpenLogs logs;
  for (const Process::OpenFile& file : process.open_files()) {
    std::error_code error;
    const std::string name = file.name.filename();
    if (!name.starts_with("log.") || name.ends_with(" (deleted)") || !fs::is_regular_file(file.handle, error) ||
        !file.is_for_writing()) {
      continue;
    }
    if (fs::equivalent(file.handle, fs::path(log_directory) / "version-2" / name, error)) {
      logs.has_own = true;
    } else if (file.name.parent_path().filename() == "version-2" && fs::exists(file.handle, error)) {
      logs.foreign = file.name;
    }
  }
  return logs;
}

// Returns nothing if the process's path `theirs` cannot be resolved.
std::optional<bool> is_same_directory(const Process& process, const std::string& theirs, const std::string& ours) {
  std::error_code error;
  const bool is_same = !theirs.empty() && std::filesystem::equivalent(process.resolve(theirs), ours, error);
  const bool is_known = is_same || (!theirs.empty() && std::filesystem::exists(process.resolve(theirs), error));
  return is_known ? std::optional(is_same) : std::nullopt;
}

// The file lease test below needs a local file system. On a network file system, the writer may be on another machine.
bool is_on_local_file_system(int file) {
  constexpr std::uint32_t zfs_magic = 0x2fc12fc1;
  static constexpr std::array<std::uint32_t, 7> local{EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC,       BTRFS_SUPER_MAGIC,
                                                      F2FS_SUPER_MAGIC, OVERLAYFS_SUPER_MAGIC, TMPFS_MAGIC,
                                                      zfs_magic};
  struct statfs system{};
  return ::fstatfs(file, &system) == 0 && std::ranges::count(local, static_cast<std::uint32_t>(system.f_type)) > 0;
}

// Tries to take a read lease, which Linux refuses if the file is open for writing. Closing the file releases the lease.
// If a writer opens the file meanwhile, Linux signals us, so the signal is set to the harmless SIGURG.
std::optional<bool> is_open_for_writing(const std::string& path) {
  const net::Descriptor file(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  if (!file.is_open() || !is_on_local_file_system(file.number()) || ::fcntl(file.number(), F_SETSIG, SIGURG) != 0) {
    return std::nullopt;
  }
  if (::fcntl(file.number(), F_SETLEASE, F_RDLCK) == 0) {
    return false;
  }
  return errno == EAGAIN ? std::optional(true) : std::nullopt;
}

}  // namespace

// Files are compared by inode and not by contents, because a stale copy of ZooKeeper's directory would contain the same
// old transactions.
Result<Evidence> evidence_of(const Process& process, const WantedServer& wanted) {
  const ServerDirectories& ours = wanted.directories;
  const OpenLogs logs = logs_written_by(process, ours.log);
  if ((!logs.has_own && !process.is_java()) || !process.listens_on(wanted.election_port)) {
    return Evidence::none;
  }
  std::error_code error;
  const std::filesystem::path config = process.resolve(process.last_argument());
  const ServerDirectories theirs = wanted.directories_in && std::filesystem::is_regular_file(config, error)
                                       ? wanted.directories_in(config)
                                       : ServerDirectories{};
  const std::optional<bool> has_data = is_same_directory(process, theirs.data, ours.data);
  const auto refusal = [&process](const std::string& used, const std::string& given) {
    return failure(ErrorCode::refused,
                   fmt::format("ZooKeeper's process {} uses {}, but the sealer's --config leads to {}; give it the "
                               "directories that this server runs with",
                               process.id(), used, given));
  };
  if (logs.has_own) {
    return has_data.value_or(true) ? Result<Evidence>(Evidence::open_log)
                                   : refusal("the dataDir " + theirs.data, ours.data);
  }
  if (!has_data.value_or(false)) {
    return Evidence::none;
  }
  if (!logs.foreign.empty()) {
    return refusal("the log " + logs.foreign, ours.log);
  }
  return is_same_directory(process, theirs.log, ours.log).value_or(false)
             ? Result<Evidence>(Evidence::configuration)
             : refusal("the log directory " + theirs.log, ours.log);
}

Result<std::optional<Process>> find_server(const WantedServer& wanted) {
  std::optional<Process> found;
  for (const int id : Process::all_ids()) {
    Result<std::optional<Process>> process = Process::open(id);
    const Result<Evidence> evidence = !process   ? std::unexpected(process.error())
                                      : *process ? evidence_of(**process, wanted)
                                                 : Evidence::none;
    if (!evidence) {
      return std::unexpected(evidence.error());
    }
    // If the process has exited, its id may have been reused while we examined it.
    if (*evidence == Evidence::none || (*process)->has_exited()) {
      continue;
    }
    if (found) {
      return failure(ErrorCode::refused,
                     fmt::format("the processes {} and {} both use {}", found->id(), id, wanted.directories.log));
    }
    found = std::move(*process);
  }
  return found;
}

// If ZooKeeper rolls its log during the check, all the listed logs may be closed by the time they are tested. It
// creates the next log first, so the directory is listed again at the end, and a new log also counts as a writer.
std::optional<bool> has_log_writer(const std::string& log_directory) {
  constexpr int newest_logs = 3;
  const auto list = [&] { return list_files(log_directory + "/version-2", "log.").value_or(std::vector<DataFile>()); };
  const std::vector<DataFile> logs = list();
  bool is_known = !logs.empty();
  for (const DataFile& log : logs | std::views::reverse | std::views::take(newest_logs)) {
    const std::optional<bool> is_open = is_open_for_writing(log.path);
    if (is_open.value_or(false)) {
      return true;
    }
    is_known = is_known && is_open.has_value();
  }
  const std::vector<DataFile> later = list();
  return is_known && !later.empty() ? std::optional(later.back().zxid > logs.back().zxid) : std::nullopt;
}

}  // namespace quorate::migrate
