#include "zookeeper/migrate/io/import_seal.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <unistd.h>

#include "replicated_log/storage/posix_disk.hpp"
#include "zookeeper/migrate/io/seal_files.hpp"
#include "zookeeper/migrate/source.hpp"

namespace quorate::migrate {
namespace {

// ZooKeeper 3.6 and later fail at the first file, and print its name. Earlier releases ignore a name with a second dot,
// and fail at the other file. Java parses the plus sign, while list_files() skips both names in every release.
constexpr auto import_seal_names =
    std::to_array<std::string_view>({"log.7ffffffffffffffe.sealed-by-quorate", "log.+7fffffffffffffff"});

constexpr std::string_view import_seal_text =
    "Sealed by Quorate, which has taken over the data in this directory and has served clients since.\n"
    "ZooKeeper must not start on them, because they lack all later writes. This file is not a damaged log.\n"
    "To go back to ZooKeeper with all writes, use quorate export.\n"
    "To accept the loss of those writes, stop Quorate and run: quorate migrate unseal --config zoo.cfg --yes\n";

bool has_import_seal_text(const std::string& directory, std::string_view name) {
  return read_part(fmt::format("{}/{}", directory, name), 0, seal_opening.size()).value_or("") == seal_opening;
}

Result<void> add_import_seal(const std::string& directory) {
  for (const std::string_view name : import_seal_names) {
    if (has_import_seal_text(directory, name)) {
      continue;
    }
    if (Result<void> written = write_seal_file(fmt::format("{}/{}", directory, name), import_seal_text); !written) {
      return written;
    }
  }
  return storage::PosixDisk().sync_directory(directory);
}

}  // namespace

// A separate dataDir is sealed too, because ZooKeeper would otherwise start from its snapshots once the log's volume is
// gone. ZooKeeper refuses a dataDir that holds a log.
ImportSeal::ImportSeal(const std::string& data_directory, const std::string& log_directory) {
  for (const std::string& directory : {log_directory + "/version-2", data_directory + "/version-2"}) {
    if (::access(directory.c_str(), F_OK) == 0 && std::ranges::count(directories_, directory) == 0) {
      directories_.push_back(directory);
    }
  }
}

bool ImportSeal::is_seal_name(std::string_view name) {
  return std::ranges::count(import_seal_names, name) > 0;
}

bool ImportSeal::is_present() const {
  return std::ranges::any_of(directories_, [](const std::string& directory) {
    return std::ranges::any_of(import_seal_names, [&directory](std::string_view name) {
      return ::access(fmt::format("{}/{}", directory, name).c_str(), F_OK) == 0;
    });
  });
}

bool ImportSeal::is_complete() const {
  return std::ranges::all_of(directories_, [](const std::string& directory) {
    return std::ranges::all_of(import_seal_names,
                               [&directory](std::string_view name) { return has_import_seal_text(directory, name); });
  });
}

Result<void> ImportSeal::check_writable() const {
  for (const std::string& directory : directories_) {
    if (::access(directory.c_str(), W_OK) != 0) {
      return seal_failure("write to", directory);
    }
  }
  return {};
}

Result<void> ImportSeal::add() const {
  Result<void> outcome;
  for (const std::string& directory : directories_) {
    if (Result<void> added = add_import_seal(directory); !added && outcome) {
      outcome = added;
    }
  }
  return outcome;
}

Result<void> ImportSeal::remove() const {
  for (const std::string& directory : directories_) {
    for (const std::string_view name : import_seal_names) {
      const std::string path = fmt::format("{}/{}", directory, name);
      if (::access(path.c_str(), F_OK) == 0 && ::unlink(path.c_str()) != 0) {
        return seal_failure("remove", path);
      }
    }
    if (Result<void> synced = storage::PosixDisk().sync_directory(directory); !synced) {
      return synced;
    }
  }
  return {};
}

}  // namespace quorate::migrate
