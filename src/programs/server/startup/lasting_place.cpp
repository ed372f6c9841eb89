#include "programs/server/startup/lasting_place.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <memory>
#include <mntent.h>
#include <sys/stat.h>
#include <vector>

#include "programs/server/config/config_values.hpp"
#include "replicated_log/host/startup/empty_guard.hpp"
#include "support/base/display/shell_word.hpp"
#include "support/base/text.hpp"

namespace quorate::server {

namespace {

struct MountEntry {
  std::string point;
  std::string type;
  bool is_bind = false;
};

std::vector<MountEntry> read_mount_table(const std::string& file) {
  const auto close = [](std::FILE* opened) { (void)::endmntent(opened); };
  const std::unique_ptr<std::FILE, decltype(close)> table(::setmntent(file.c_str(), "r"), close);
  std::vector<MountEntry> entries;
  std::vector<char> line(16384);
  mntent entry{};
  while (table && ::getmntent_r(table.get(), &entry, line.data(), static_cast<int>(line.size())) != nullptr) {
    entries.push_back({.point = entry.mnt_dir,
                       .type = entry.mnt_type,
                       .is_bind = ::hasmntopt(&entry, "bind") != nullptr || ::hasmntopt(&entry, "rbind") != nullptr});
  }
  return entries;
}

// Returns the absolute path without symbolic links and without a final slash. It need not exist.
std::filesystem::path real_place(const std::string& name) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(name, error).lexically_normal();
  const std::filesystem::path real = std::filesystem::weakly_canonical(absolute, error);
  const std::filesystem::path& path = error ? absolute : real;
  return path.has_filename() ? path : path.parent_path();
}

bool lies_in_folder(const std::filesystem::path& path, const std::filesystem::path& folder) {
  return std::ranges::mismatch(folder, path).in1 == folder.end();
}

// Returns the device on which `path` is, or would be created.
dev_t device_of_place(std::filesystem::path path) {
  struct stat file{};
  while (::stat(path.c_str(), &file) != 0 && path.has_relative_path()) {
    path = path.parent_path();
  }
  return file.st_dev;
}

// Returns the directory of its file system that the innermost mount around `path` shows. That is "/" except for bind
// mounts. getmntent() does not report it, so it is taken from the fourth field of mountinfo.
std::string mounted_subtree(const std::filesystem::path& path, const MountTables& tables) {
  std::ifstream lines(tables.details);
  std::string subtree = "/";
  std::size_t longest = 0;
  for (std::string line; std::getline(lines, line);) {
    const std::vector<std::string_view> fields = split_nonempty(line, ' ');
    if (fields.size() > 4 && fields[4].size() >= longest && lies_in_folder(path, fields[4])) {
      longest = fields[4].size();
      subtree = fields[3];
    }
  }
  return subtree;
}

// Returns the listed mount point around `path` whose volume is missing, if there is one.
std::optional<std::string> find_missing_volume(const std::filesystem::path& path, const MountTables& tables) {
  const dev_t device = device_of_place(path);  // This comes first, because it triggers an automatic mount.
  const std::vector<MountEntry> mounted = read_mount_table(tables.mounted);
  for (const MountEntry& listed : read_mount_table(tables.listed)) {
    if (mounted.empty() || !listed.point.starts_with('/') || listed.type == "tmpfs" || listed.type == "ignore") {
      continue;
    }
    // A directory that is not on the file system beneath the mount point has some volume, as in a container whose image
    // has a stale fstab.
    const std::filesystem::path point = real_place(listed.point);
    if (!point.has_relative_path() || !lies_in_folder(path, point) || device != device_of_place(point.parent_path())) {
      continue;
    }
    const bool is_mounted = std::ranges::any_of(
        mounted, [&point](const MountEntry& entry) { return entry.point == point.string() && entry.type != "autofs"; });
    // systemd's ReadWritePaths binds a bare mount point onto itself, so that it looks mounted.
    const std::string subtree = mounted_subtree(point, tables);
    if (!is_mounted || (!listed.is_bind && subtree != "/" && point.string().ends_with(subtree))) {
      return listed.point;
    }
  }
  return std::nullopt;
}

bool has_entry_named(const std::filesystem::path& directory, const char* name) {
  std::error_code error;
  return std::filesystem::exists(directory / name, error) || error;
}

// A myid, a pid file or an empty version-2 proves nothing, because start scripts create them. A directory that this
// user cannot read may hold data.
bool holds_any_data(const std::filesystem::path& directory) {
  std::error_code error;
  return std::ranges::any_of(std::array{"identity", "log", "damaged", host::restore_folder},
                             [&directory](const char* name) { return has_entry_named(directory, name); }) ||
         (has_entry_named(directory, "version-2") && !std::filesystem::is_empty(directory / "version-2", error));
}

// Returns the end of `directory` that follows its innermost existing parent. A parent such as "C# projects" is no slip.
std::string_view below_existing_parent(std::string_view directory) {
  const std::size_t last = directory.find_last_not_of('/');
  std::size_t start = 0;
  for (std::size_t at = 1; at < std::min(last, directory.size()); ++at) {
    std::error_code error;
    if (directory[at] == '/' && directory[at - 1] != '/' &&
        std::filesystem::is_directory(directory.substr(0, at), error)) {
      start = at;
    }
  }
  return directory.substr(start);
}

// This is stricter than holds_any_data(), because any directory may be asked about, such as /var with its log.
bool surely_holds_data(const std::filesystem::path& directory) {
  std::error_code error;
  bool has_segment = false;
  for (std::filesystem::directory_iterator file(directory / "log", error);
       !has_segment && file != std::filesystem::directory_iterator(); file.increment(error)) {
    has_segment = file->path().filename().string().starts_with("00000");
  }
  return has_segment || std::filesystem::is_regular_file(directory / "identity", error) ||
         std::filesystem::is_directory(directory / host::restore_folder, error) ||
         std::filesystem::directory_iterator(directory / "version-2", error) != std::filesystem::directory_iterator();
}

// Says what is wrong with the name of a directory without data, or returns an empty text. Whatever was appended to the
// name of a directory with data is a slip if it begins with a character that is unusual in a path.
std::string find_slip_in_place(std::string_view directory) {
  const std::string_view end = below_existing_parent(directory);
  for (std::size_t at = std::max<std::size_t>(directory.size() - end.size(), 1); at < directory.size(); ++at) {
    const bool is_usual = std::isalnum(static_cast<unsigned char>(directory[at])) != 0 ||
                          std::string_view("._-/").contains(directory[at]);
    if (!is_usual && surely_holds_data(directory.substr(0, at))) {
      const std::string_view known = find_slip(end);
      return fmt::format("{} (a server's data is in {})", known.empty() ? "more text after a directory's name" : known,
                         shell_word(directory.substr(0, at)));
    }
  }
  return std::string(find_slip(end));
}

}  // namespace

std::optional<Error> refuse_unsafe_place(std::string_view setting, const std::string& directory,
                                         const MountTables& tables) {
  const std::filesystem::path path = real_place(directory);
  if (mounted_subtree(path, tables).contains("/systemd-private-")) {
    return Error{ErrorCode::refused,
                 fmt::format("{0} {1} is in the private temporary directory of a systemd unit (PrivateTmp), which is "
                             "erased whenever the unit stops. Set {0} to a lasting directory, such as "
                             "/var/lib/quorate, and move any data there",
                             setting, directory)};
  }
  if (holds_any_data(path)) {
    return std::nullopt;
  }
  const std::string slip = find_slip_in_place(directory);
  if (!slip.empty() && !has_entry_named(path, "initialize")) {
    return Error{ErrorCode::refused,
                 fmt::format("{} has {}, and so names the directory {}, which has no data. Correct the setting. If you "
                             "mean that name, run mkdir -p {} && touch {}",
                             setting, slip, shell_word(directory), shell_word(path.string()),
                             shell_word((path / "initialize").string()))};
  }
  return find_missing_volume(path, tables).transform([&](const std::string& point) {
    return Error{ErrorCode::refused,
                 fmt::format("{} {} has no data, and {} lists a volume at {} that is not mounted. Run mount {}. If "
                             "that volume is gone for good, remove its line from {}",
                             setting, directory, tables.listed, point, shell_word(point), tables.listed)};
  });
}

bool is_in_temporary_folder(const std::string& directory) {
  const std::filesystem::path path = real_place(directory);
  return lies_in_folder(path, "/tmp") || lies_in_folder(path, "/var/tmp");
}

}  // namespace quorate::server
