#include "programs/server/startup/running_zookeeper.hpp"

#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <optional>
#include <sys/stat.h>
#include <utility>

#include "programs/server/config/config.hpp"
#include "programs/server/config/properties.hpp"
#include "support/base/text.hpp"
#include "zookeeper/migrate/source.hpp"

namespace quorate::server {

namespace {

// Returns the arguments after ZooKeeper's main class, which every user may read. Other processes have none.
std::vector<std::string> zookeeper_arguments(const std::filesystem::path& process) {
  std::ifstream words(process / "cmdline");
  std::vector<std::string> arguments;
  bool is_server = false;
  for (std::string word; std::getline(words, word, '\0');) {
    if (is_server) {
      arguments.push_back(word);
    }
    is_server = is_server || (word.starts_with("org.apache.zookeeper.server.") && word.ends_with("Main"));
  }
  return arguments;
}

// Translates a path of `process` into one of ours, or into an empty one. The root and the working directory of another
// user's process are closed to us, so its absolute paths are taken as they are.
std::filesystem::path path_seen_by(const std::filesystem::path& process, const std::string& path) {
  const bool is_absolute = path.starts_with('/');
  const std::filesystem::path base = process / (is_absolute ? "root" : "cwd");
  if (std::error_code error; !path.empty() && std::filesystem::is_directory(base, error)) {
    return base.string() + "/" + path;
  }
  return is_absolute ? path : std::string();
}

// Returns whether a ZooKeeper with these arguments uses one of `ours`, or nothing if its directories cannot be found.
// Its arguments are a configuration file, or a port and a data directory.
std::optional<bool> runs_on_directories(const std::filesystem::path& process, const std::vector<std::string>& arguments,
                                        const migrate::ServerDirectories& ours) {
  std::error_code error;
  const std::filesystem::path file = path_seen_by(process, arguments.front());
  const migrate::ServerDirectories theirs =
      std::filesystem::is_regular_file(file, error)
          ? zookeeper_directories_in(file.string())
          : migrate::ServerDirectories{.data = arguments.size() > 1 ? arguments[1] : ""};
  std::optional<bool> is_shared;
  for (const std::string& name : {theirs.data, theirs.log}) {
    if (const std::filesystem::path used = path_seen_by(process, name); std::filesystem::is_directory(used, error)) {
      is_shared = is_shared.value_or(false) || std::filesystem::equivalent(used, ours.data, error) ||
                  std::filesystem::equivalent(used, ours.log, error);
    }
  }
  return is_shared;
}

// Returns the owner of ZooKeeper's newest log, or else of its newest snapshot.
std::optional<std::uint32_t> zookeepers_user(const migrate::ServerDirectories& directories) {
  for (const auto& [folder, prefix] : {std::pair(directories.log, "log."), std::pair(directories.data, "snapshot.")}) {
    const auto files = migrate::list_files(folder + "/version-2", prefix);
    if (struct stat file{}; files && !files->empty() && ::stat(files->back().path.c_str(), &file) == 0) {
      return file.st_uid;
    }
  }
  return std::nullopt;
}

// The kernel's tables of sockets name their users, even if the processes are hidden from us (proc_net(5)).
bool user_listens_on(const std::string& proc, std::uint32_t user, std::uint16_t port) {
  for (const char* table : {"/self/net/tcp", "/self/net/tcp6"}) {
    std::ifstream lines(proc + table);
    for (std::string line; std::getline(lines, line);) {
      const std::vector<std::string_view> fields = split_nonempty(line, ' ');
      if (fields.size() > 7 && fields[3] == "0A" && fields[1].ends_with(fmt::format(":{:04X}", port)) &&
          fields[7] == std::to_string(user)) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace

migrate::ServerDirectories zookeeper_directories_in(const std::string& path) {
  const Result<std::vector<Property>> properties = parse_properties(read_config_file(path).value_or(""));
  migrate::ServerDirectories named;
  for (const Property& property : properties.value_or(std::vector<Property>())) {
    named.data = property.key == "dataDir" ? property.value : named.data;
    named.log = property.key == "dataLogDir" ? property.value : named.log;
  }
  named.log = named.log.empty() ? named.data : named.log;
  return named;
}

std::string find_running_zookeeper(const ZooKeeperSearch& search) {
  bool has_unrelated = false;
  bool has_unknown = false;
  std::error_code error;
  for (std::filesystem::directory_iterator each(search.proc, error), end; !error && each != end;
       each.increment(error)) {
    const std::optional<int> id = parse_number<int>(each->path().filename().string());
    const std::vector<std::string> arguments = id ? zookeeper_arguments(each->path()) : std::vector<std::string>();
    if (!id || arguments.empty()) {
      continue;
    }
    const std::optional<bool> is_shared = runs_on_directories(each->path(), arguments, search.directories);
    if (is_shared.value_or(false)) {
      return fmt::format("ZooKeeper is still running on {}, as process {}: stop it and import again",
                         search.directories.data, *id);
    }
    (is_shared ? has_unrelated : has_unknown) = true;
  }
  // A port is weaker evidence. It counts only for another user's ZooKeeper, whose process may be hidden, and not if the
  // processes that we do see have explained it.
  const std::optional<std::uint32_t> user = zookeepers_user(search.directories);
  if (!user || *user == search.own_user || (has_unrelated && !has_unknown)) {
    return {};
  }
  for (const std::uint16_t port : search.ports) {
    if (user_listens_on(search.proc, *user, port)) {
      return fmt::format(
          "ZooKeeper is still running, it seems: the user {} owns its files in {} and listens on port {}. Stop it and "
          "import again. If that is another server, run quorate import as the owner of the files",
          *user, search.directories.data, port);
    }
  }
  return {};
}

}  // namespace quorate::server
