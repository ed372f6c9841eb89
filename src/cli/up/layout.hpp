#pragma once

// Where the servers of `quorate up` live: directories, ports, and the text of their configuration. Nothing here touches
// a file.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"

namespace quorate::cli::up {

inline constexpr int servers_max = 9;  // One key names a server.

struct Place {
  int number = 0;         // myid
  std::string directory;  // Data, zoo.cfg, myid and server.log.
  std::uint16_t client_port = 0;
  std::uint16_t peer_port = 0;
  std::uint16_t election_port = 0;  // ZooKeeper's form wants one; nobody listens there.
  std::uint16_t admin_port = 0;
};

struct Layout {
  std::vector<Place> servers;         // 1, 2, ...
  std::vector<std::string> settings;  // NAME=VALUE, for each of them.
  std::string super_digest;           // Of who may do everything; empty: nobody.
  std::string secret_file = {};       // clusterSecretFile; empty: the servers use no cluster secret.
};

// Where server 1 has its data so far. It stays there. In a new directory each server of a cluster gets a subdirectory,
// and a single server uses the directory itself, as `quorate serve` does.
enum class FirstServer : std::uint8_t { nowhere, in_base, in_subdirectory };

struct Wishes {
  std::string directory;       // Absolute.
  std::optional<int> servers;  // Not said: as many as there were, three at the first time.
  std::uint16_t client_port = 2181;
  std::optional<std::uint16_t> peer_port;  // Not said: as far from the client port as ZooKeeper's 2888 from its 2181.
  std::vector<std::string> settings;
  FirstServer first = FirstServer::nowhere;
  std::optional<std::uint16_t> admin_port = {};  // Default: as far from the client port as 8080 is from 2181.
};

// The subdirectory of `base` for server `number`.
std::string directory_of(const std::string& base, int number);

// `found`: how many servers there were, from 0. An error names the option to change.
Result<Layout> plan_layout(const Wishes& wishes, int found);

// For clients: "127.0.0.1:2181,127.0.0.1:2182,...".
std::string connection_string(const Layout& layout);

// The first line of every zoo.cfg that is ours to write.
inline constexpr const char* config_mark =
    "# Written by quorate up at each start. Other settings: quorate up --set NAME=VALUE";
std::string config_text(const Layout& layout, const Place& place);

}  // namespace quorate::cli::up
