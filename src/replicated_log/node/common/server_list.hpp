#pragma once

// Converts between a cluster's members, server lines and the text of those lines. These functions depend only on their
// arguments, so every server gets the same result.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "replicated_log/formats/server_line.hpp"
#include "replicated_log/raft/common/configuration.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "support/base/text.hpp"

namespace quorate::node {

using ServerList = std::vector<formats::ServerLine>;  // Ascending by id, each id once.
using ServerLines = std::span<const formats::ServerLine>;

// Splits `text` at the separators, and calls `visit` with each non-blank piece until `visit` returns false.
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
// Parses the address of a member. Fails like formats::parse_server_line(), including for an empty address.
[[nodiscard]] Result<formats::ServerLine> parse_line(NodeId id, const std::string& address);

// Returns the members whose Raft role matches their server line. This omits learners that are still waiting to become
// voters. The result is empty for a standalone server, which has no address.
[[nodiscard]] ServerList servers_of(const raft::Configuration& configuration);

// Formats the servers as ZooKeeper does, one per line.
[[nodiscard]] std::string describe(const ServerList& servers);
// Returns servers_of() and the groups, in the form of /zookeeper/config without its version.
[[nodiscard]] std::string describe_members(const raft::Configuration& configuration);
// Parses server lines that are separated by newlines or commas, skipping comments and the version line. Returns false
// if a line is malformed. Group and weight lines count as malformed, unless `skips_groups` is set.
[[nodiscard]] bool read_members(std::string_view text, ServerList& servers, bool skips_groups = false);
// Parses "server.N=VALUE". Returns nothing if it is malformed, or if the value is too long for a configuration entry.
[[nodiscard]] std::optional<formats::ServerLine> parse_member(std::string_view line);
// Inserts the line in id order, replacing any line with the same id.
void put_server(ServerList& servers, formats::ServerLine line);
// These parse the text of a pending change: what describe() has produced, and perhaps group lines.
[[nodiscard]] ServerList parse_servers(std::string_view text);
[[nodiscard]] Result<QuorumGroups> parse_groups(std::string_view text);

}  // namespace quorate::node
