#include "programs/cli/init/directory.hpp"

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <poll.h>
#include <string_view>
#include <sys/file.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "programs/server/config/config.hpp"
#include "support/net/descriptor.hpp"

namespace quorate::cli::init {
namespace {

namespace fs = std::filesystem;

Result<void> checked(const fs::path& path, const std::error_code& error) {
  return error ? failure(ErrorCode::io, fmt::format("{}: {}", path.string(), error.message())) : Result<void>();
}

Cluster cluster_at(const std::string& name) {
  std::error_code error;
  return {.name = name, .path = (fs::absolute(name, error) / "").lexically_normal().parent_path().string()};
}

bool is_public(std::string_view name) {
  return !name.starts_with("operator/clients/") && (name.ends_with("/ca.pem") || name.ends_with("/myid") ||
                                                    name.ends_with(".sh") || name.contains("/quorate-backup."));
}

Result<void> create_file(const fs::path& folder, const std::string& name, const std::string& text) {
  const fs::path path = folder / name;
  std::error_code error;
  fs::create_directories(path.parent_path(), error);
  const net::Descriptor opened(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, is_public(name) ? 0644 : 0600));
  if (!opened.is_open()) {
    return checked(path, {errno, std::generic_category()});
  }
  errno = ENOSPC;  // A short write does not set errno, so preset the likely cause.
  const bool is_written =
      std::cmp_equal(::write(opened.number(), text.data(), text.size()), text.size()) && ::fsync(opened.number()) == 0;
  return is_written ? Result<void>() : checked(path, {errno, std::generic_category()});
}

Result<void> fill_and_rename(const std::string& partial, const Files& files, const fs::path& folder) {
  for (const auto& [name, text] : files) {
    if (auto written = create_file(partial, name, text); !written) {
      return written;
    }
  }
  std::error_code error;
  fs::rename(partial, folder, error);
  return checked(folder, error);
}

// Writes to a temporary folder and renames it, so that a failure leaves no partial result.
Result<void> create_folder(const fs::path& folder, const Files& files) {
  std::string partial = folder.string() + ".partial-XXXXXX";
  if (::mkdtemp(partial.data()) == nullptr) {
    return checked(folder, {errno, std::generic_category()});
  }
  Result<void> written = fill_and_rename(partial, files, folder);
  if (std::error_code error; !written) {
    fs::remove_all(partial, error);
  }
  return written;
}

// Leaves out hidden and large files, such as a repository or a backup that the operator keeps there.
Result<Files> read_folder(const fs::path& folder) {
  constexpr std::uintmax_t file_bytes_max = 4U << 20;
  Files files;
  std::error_code error;
  for (fs::recursive_directory_iterator at(folder, fs::directory_options::follow_directory_symlink, error), end;
       !error && at != end; at.increment(error)) {
    const bool is_hidden = at->path().filename().string().starts_with('.');
    if (is_hidden || at.depth() == 2) {
      at.disable_recursion_pending();
    }
    if (std::error_code other; is_hidden || !at->is_regular_file(other) || at->file_size(other) > file_bytes_max) {
      continue;
    }
    Result<std::string> text = server::read_config_file(at->path());
    if (!text) {
      return failure(ErrorCode::invalid, fmt::format("{} {}", at->path().string(), text.error().message));
    }
    files[at->path().lexically_relative(folder)] = std::move(*text);
  }
  if (error) {
    return std::unexpected(checked(folder, error).error());
  }
  return files;
}

Result<void> finish_pending(const fs::path& directory) {
  const fs::path pending = directory / ".pending";
  std::error_code error;
  const Result<Files> files = fs::exists(pending, error) ? read_folder(pending) : Files();
  if (!files) {
    return std::unexpected(files.error());
  }
  for (const auto& [name, text] : *files) {
    const fs::path target = directory / name;
    if (text.empty()) {
      fs::remove(target, error);
      (void)::rmdir(target.parent_path().c_str());  // It succeeds after the folder's last file.
    } else {
      fs::create_directories(target.parent_path(), error);
      fs::rename(pending / name, target, error);
    }
    if (error) {
      return checked(target, error);
    }
  }
  fs::remove_all(pending, error);
  return checked(pending, error);
}

// Takes the lock. It waits for a while, so that several certificates can be issued in parallel.
bool is_kept_locked(const net::Descriptor& directory) {
  constexpr int tries_max = 200;
  for (int tries = 0; tries < tries_max; ++tries) {
    if (::flock(directory.number(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) {
      return false;
    }
    (void)::poll(nullptr, 0, 50);
  }
  return true;
}

Files changed_files(const Files& before, Files after) {
  for (const auto& file : before) {
    after.try_emplace(file.first);
  }
  std::erase_if(after, [&before](const auto& file) {
    const auto found = before.find(file.first);
    return found == before.end() ? file.second.empty() : found->second == file.second;
  });
  return after;
}

}  // namespace

Result<std::string> create_directory(const std::string& name, const Change& fill) {
  Cluster cluster = cluster_at(name);
  const Result<std::string> said = fill(cluster);
  if (std::error_code error; said && fs::exists(fs::symlink_status(cluster.path, error))) {
    return failure(
        ErrorCode::refused,
        name + " exists. For another cluster, name a new directory with --dir; to add a host to this one, use --add");
  }
  const Result<void> written = said ? create_folder(cluster.path, changed_files({}, cluster.files)) : Result<void>();
  return written ? said : std::unexpected(written.error());
}

Result<std::string> change_directory(const std::string& name, const Change& change) {
  Cluster cluster = cluster_at(name);
  if (std::error_code error; !fs::exists(cluster.path + "/operator/ca.pem", error)) {
    return failure(ErrorCode::invalid,
                   name + "/operator/ca.pem cannot be read; name the directory that quorate init wrote with --dir");
  }
  const net::Descriptor lock(::open(cluster.path.c_str(), O_RDONLY | O_CLOEXEC));
  if (is_kept_locked(lock)) {
    return failure(ErrorCode::refused, "another command is working on " + name);
  }
  if (const auto finished = finish_pending(cluster.path); !finished) {
    return std::unexpected(finished.error());
  }
  const Result<Files> before = read_folder(cluster.path);
  if (!before) {
    return std::unexpected(before.error());
  }
  cluster.files = *before;
  Result<std::string> said = change(cluster);
  if (said) {
    if (const auto staged = create_folder(cluster.path + "/.pending", changed_files(*before, cluster.files)); !staged) {
      return std::unexpected(staged.error());
    }
    if (const auto finished = finish_pending(cluster.path); !finished) {
      return std::unexpected(finished.error());
    }
  }
  return said;
}

}  // namespace quorate::cli::init
