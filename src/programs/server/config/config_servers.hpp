#pragma once

// Interprets the server lines and related settings (operations 1.2, 1.5, 1.7). Internal to the configuration reader.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "programs/server/config/config.hpp"
#include "programs/server/config/config_values.hpp"
#include "replicated_log/formats/quorum_groups.hpp"
#include "replicated_log/formats/server_line.hpp"

namespace quorate::server {

struct GivenServer {
  formats::ServerLine line;
  std::string origin;
  std::string secure_part;  // See secure_part_of().
};
using GivenServers = std::map<std::uint64_t, GivenServer>;

struct GivenGroups {
  formats::GroupLines lines;
  std::string origin;  // That of the first line.
};

// Decides between standalone and cluster mode, and finds this server's own line. Sets Config::node, Config::cluster,
// and the client port and address from that line.
void read_servers(const GivenServers& servers, const GivenGroups& groups, GivenValues& values, const ConfigInput& input,
                  ConfigReading& into);

// Returns the [host:]port for TLS clients that follows a server line's second semicolon, or "". It is not part of
// formats::ServerLine, which the cluster stores, because only that server itself needs it.
std::string secure_part_of(std::string_view server_line);

// Parses a server line of a configuration. As in ZooKeeper, the role may be empty, which templates often leave behind.
Result<formats::ServerLine> read_server_line(std::string_view key, std::string value);

}  // namespace quorate::server
