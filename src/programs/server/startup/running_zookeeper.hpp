#pragma once

// Finds a ZooKeeper that still runs on the directories that are to be imported. An open log alone does not show
// it, because ZooKeeper opens none before its first write, and only the owner of a file can test for a writer.

#include <cstdint>
#include <string>
#include <vector>

#include "zookeeper/migrate/io/server_search.hpp"

namespace quorate::server {

// Reads dataDir and dataLogDir from ZooKeeper's configuration file. They are empty if it is no such file.
[[nodiscard]] migrate::ServerDirectories zookeeper_directories_in(const std::string& path);

struct ZooKeeperSearch {
  migrate::ServerDirectories directories;
  std::vector<std::uint16_t> ports;  // Where that ZooKeeper probably listens.
  std::uint32_t own_user = 0;
  std::string proc = "/proc";
};

// Returns a sentence that says what shows a running ZooKeeper and what to do, or an empty text if nothing does. It only
// reads files, and connects to no port.
[[nodiscard]] std::string find_running_zookeeper(const ZooKeeperSearch& search);

}  // namespace quorate::server
