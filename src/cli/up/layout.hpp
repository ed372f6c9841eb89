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

inline constexpr int servers_max = 9;  // A single digit key selects a server.

struct Place {
  int number = 0;         // The server id (myid).
  std::string directory;  // Data, zoo.cfg, myid and server.log.
  std::uint16_t client_port = 0;
  std::uint16_t peer_port = 0;
  std::uint16_t election_port = 0;  // Unused, but the syntax of a server line requires it.
  std::uint16_t admin_port = 0;
};

struct Layout {
  std::vector<Place> servers;         // Ordered by id, starting at 1.
  std::vector<std::string> settings;  // NAME=VALUE settings for every server.
  std::string super_digest;           // The super user's digest, or empty if there is none.
  std::string secret_file = {};       // clusterSecretFile; empty: the servers use no cluster secret.
};

// Where server 1's existing data is. It is never moved. In a new directory, each server of a cluster gets a
// subdirectory, and a single server uses the directory itself, as `quorate serve` does.
enum class FirstServer : std::uint8_t { nowhere, in_base, in_subdirectory };

struct Wishes {
  std::string directory;       // An absolute path.
  std::optional<int> servers;  // Default: as many as in the previous run, or three.
  std::uint16_t client_port = 2181;
  std::optional<std::uint16_t> peer_port;  // Default: as far from the client port as 2888 is from 2181.
  std::vector<std::string> settings;
  FirstServer first = FirstServer::nowhere;
  std::optional<std::uint16_t> admin_port = {};  // Default: as far from the client port as 8080 is from 2181.
};

// The subdirectory of `base` for server `number`.
std::string directory_of(const std::string& base, int number);

// `found` is the number of servers in the previous run, or 0. An error message names the option to change.
Result<Layout> plan_layout(const Wishes& wishes, int found);

// Returns the clients' connection string: "127.0.0.1:2181,127.0.0.1:2182,...".
std::string connection_string(const Layout& layout);

// The first line of a generated zoo.cfg. A file without it is never overwritten.
inline constexpr const char* config_mark =
    "# Written by quorate up at each start. Other settings: quorate up --set NAME=VALUE";
std::string config_text(const Layout& layout, const Place& place);

}  // namespace quorate::cli::up
