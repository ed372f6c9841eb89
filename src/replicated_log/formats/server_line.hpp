#pragma once

// Parses and prints the server.N lines of a configuration (operations 1.5).

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::formats {

struct ServerAddress {
  std::string host;  // Without the brackets of an IPv6 address.
  std::uint16_t quorum_port = 0;
  std::uint16_t election_port = 0;  // Checked, and not used: elections are on the quorum port.

  friend bool operator==(const ServerAddress&, const ServerAddress&) = default;
};

struct ServerLine {
  std::uint64_t id = 0;
  bool observer = false;
  std::vector<ServerAddress> addresses;  // At least one.
  bool has_client = false;
  std::string client_host = "0.0.0.0";
  std::uint16_t client_port = 0;

  friend bool operator==(const ServerLine&, const ServerLine&) = default;
};

// Strips the brackets from an IPv6 address: [::1] becomes ::1.
[[nodiscard]] std::string without_brackets(std::string_view host);

// Returns whether the host is 0.0.0.0 or ::, neither of which identifies a machine.
[[nodiscard]] bool is_wildcard(std::string_view host);

// `key` is server.N. An error message names the wrong part and shows the expected syntax.
Result<ServerLine> parse_server_line(std::string_view key, std::string_view value);
// Parses a whole line, "server.N=VALUE".
Result<ServerLine> parse_server_line(std::string_view line);

// Returns the host that clients connect to. If the client host is a wildcard, this is the host of the first address.
[[nodiscard]] const std::string& host_for_clients(const ServerLine& line);

// Formats the value as ZooKeeper does in /zookeeper/config, with an explicit role and any client address.
std::string canonical_value(const ServerLine& line);

}  // namespace quorate::formats
