#include "programs/cli/up/files.hpp"

#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <iterator>

#include "programs/cli/input/input_file.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "replicated_log/storage/posix_disk.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/text.hpp"

namespace quorate::cli::up {

namespace {

std::string first_line(const std::string& path) {
  return read_first_line(path).value_or("");
}

// Whether the file exists and is not empty. A full disk or a power loss can leave an empty file.
bool says_something(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error) && std::filesystem::file_size(path, error) > 0;
}

std::string contents(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

// Writes the file atomically, because a partial file would make the next start fail. An unchanged file is not
// rewritten, so that a restart also works on a full disk.
Result<void> write(const std::string& directory, const std::string& name, const std::string& text) {
  if (contents(directory + "/" + name) == text) {
    return {};
  }
  storage::PosixDisk disk;
  if (const auto written = storage::write_whole_file(disk, directory, name, text); !written) {
    return failure(ErrorCode::io, written.error().message);
  }
  return {};
}

int count_server_lines(const std::string& path) {
  const auto is_server_line = [](std::string_view line) { return line.starts_with("server."); };
  return static_cast<int>(std::ranges::count_if(split(contents(path), '\n'), is_server_line));
}

Result<void> write_files_of(const Layout& layout, const Place& place) {
  std::error_code error;
  std::filesystem::create_directories(place.directory, error);
  if (error) {
    return failure(ErrorCode::io, fmt::format("cannot create {}: {}", place.directory, error.message()));
  }
  const std::string config = place.directory + "/zoo.cfg";
  if (says_something(config) && first_line(config) != config_mark) {
    return failure(ErrorCode::refused, fmt::format("{} was not written by quorate up and would be overwritten: run "
                                                   "quorate serve --config {}, or use another --data-dir",
                                                   config, config));
  }
  const std::string id = place.directory + "/myid";
  const std::string number = std::to_string(place.number);
  if (says_something(id) && first_line(id) != number) {
    return failure(ErrorCode::refused, fmt::format("{} contains server id {}, expected {}: use another --data-dir", id,
                                                   first_line(id), number));
  }
  if (Result<void> written = write(place.directory, "myid", number + "\n"); !written) {
    return written;
  }
  return write(place.directory, "zoo.cfg", config_text(layout, place));
}

}  // namespace

FirstServer find_first_server(const std::string& base) {
  std::error_code error;
  if (!says_something(base + "/zoo.cfg") && std::filesystem::is_directory(directory_of(base, 1), error)) {
    return FirstServer::in_subdirectory;
  }
  // Any one of these files counts as existing data, even if it is damaged or is ZooKeeper's. Server 1 then starts in
  // `base` and reports the problem, instead of starting empty in a subdirectory.
  for (const char* name : {"zoo.cfg", "myid", "identity", "log", "snapshots", "version-2"}) {
    if (std::filesystem::exists(base + "/" + name, error)) {
      return FirstServer::in_base;
    }
  }
  return FirstServer::nowhere;
}

int count_servers(const std::string& base) {
  // Any server may have lost its directory, so use the first zoo.cfg that remains. Each lists all servers.
  int count = 0;
  for (int number = 0; number <= servers_max && count == 0; ++number) {
    const std::string config = (number == 0 ? base : directory_of(base, number)) + "/zoo.cfg";
    count = first_line(config) == config_mark ? std::max(1, count_server_lines(config)) : 0;
  }
  for (int number = 2; number <= servers_max; ++number) {
    std::error_code error;
    count = std::filesystem::is_directory(directory_of(base, number), error) ? std::max(count, number) : count;
  }
  return count;
}

Result<void> provide_secret(Layout& layout, const std::string& base) {
  const bool is_chosen_by_user = std::ranges::any_of(layout.settings, [](const std::string& setting) {
    return setting.contains("clusterSecretFile=") || setting.contains("sslQuorum=");
  });
  if (layout.servers.size() == 1 || is_chosen_by_user) {
    return {};
  }
  const std::string path = base + "/cluster-secret";
  if (!says_something(path)) {
    const bool had_one = std::ranges::any_of(layout.servers, [&path](const Place& place) {
      return contents(place.directory + "/zoo.cfg").contains("clusterSecretFile=" + path);
    });
    if (count_servers(base) > 1 && !had_one) {
      return {};
    }
    const std::string secret = fmt::format("{:016x}{:016x}{:016x}{:016x}\n", host::true_random(), host::true_random(),
                                           host::true_random(), host::true_random());
    if (Result<void> written = write(base, "cluster-secret", secret); !written) {
      return written;
    }
  }
  layout.secret_file = path;
  return {};
}

Result<void> write_files(const Layout& layout) {
  for (const Place& place : layout.servers) {
    if (Result<void> written = write_files_of(layout, place); !written) {
      return written;
    }
  }
  return {};
}

Result<void> restore_files(const Layout& layout, const Place& place) {
  const bool is_whole = says_something(place.directory + "/zoo.cfg") && says_something(place.directory + "/myid");
  return is_whole ? Result<void>() : write_files_of(layout, place);
}

}  // namespace quorate::cli::up
