#pragma once

// The members of a cluster as server lines, and the text of those. These functions depend on their arguments alone, so
// every server comes to the same result.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "base/text.hpp"
#include "formats/server_line.hpp"
#include "raft/common/configuration.hpp"

namespace quorate::node {

using ServerList = std::vector<formats::ServerLine>;  // Ascending by id, each id once.
using ServerLines = std::span<const formats::ServerLine>;

// Calls visit with each part that is not blank, until it returns false.
template <class Visit>
bool for_each_part(std::string_view text, std::string_view separators, Visit visit) {
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(separators), text.size());
    const std::string_view part = trimmed(text.substr(0, end), " \t\r");
    text.remove_prefix(std::min(end + 1, text.size()));
    if (!part.empty() && !visit(part)) {
      return false;
    }
  }
  return true;
}

// Null if no line has this id.
[[nodiscard]] const formats::ServerLine* find_line(ServerLines lines, NodeId id);
[[nodiscard]] bool has_line(ServerLines lines, std::uint64_t id);
// Parses the address of a member. Errors as formats::parse_server_line(), also for an empty address.
[[nodiscard]] Result<formats::ServerLine> parse_line(NodeId id, const std::string& address);

// The members that are what their addresses say: a learner whose line says participant is on its way to its vote, and
// not shown yet. Empty for a server alone, whose member has no address.
[[nodiscard]] ServerList servers_of(const raft::Configuration& configuration);

// One line for each, as ZooKeeper writes them, with newlines between.
[[nodiscard]] std::string describe(const ServerList& servers);
// Reads lines that are separated by newlines or commas, and skips comments and a version. False: one is malformed.
[[nodiscard]] bool read_members(std::string_view text, ServerList& servers);
// Parses "server.N=VALUE", if a configuration has room for the value.
[[nodiscard]] std::optional<formats::ServerLine> parse_member(std::string_view line);
// Adds the line in its place. It replaces one with the same id.
void put_server(ServerList& servers, formats::ServerLine line);
// What a text of describe() says.
[[nodiscard]] ServerList parse_servers(std::string_view text);

}  // namespace quorate::node
