#pragma once

// What the server lines mean, together with the settings beside them (operations 1.2, 1.5, 1.7); private to the reader.

#include <cstdint>
#include <map>
#include <string>

#include "server/config/config.hpp"
#include "server/config/config_values.hpp"
#include "wire/server_line.hpp"

namespace quorate::server {

struct GivenServer {
  wire::ServerLine line;
  std::string origin;
};
using GivenServers = std::map<std::uint64_t, GivenServer>;

// Decides which mode starts and which of the servers this one is: sets Config::node and Config::cluster, and the client
// port and address that the own line gives.
void read_servers(const GivenServers& servers, GivenValues& values, const ConfigInput& input, ConfigReading& into);

}  // namespace quorate::server
