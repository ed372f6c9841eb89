#include "replicated_log/node/common/server_list.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "replicated_log/formats/entry/configuration.hpp"
#include "replicated_log/formats/quorum_groups.hpp"
#include "support/base/ensure.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::node {
namespace {

constexpr std::string_view version_key = "version=";
constexpr std::string_view line_key = "server.";

}  // namespace

std::optional<formats::ServerLine> parse_member(std::string_view line) {
  Result<formats::ServerLine> parsed = formats::parse_server_line(line);
  const bool is_sound = line.starts_with(line_key) && parsed &&
                        formats::canonical_value(*parsed).size() <= formats::member_address_bytes_max;
  return is_sound ? std::optional(std::move(*parsed)) : std::nullopt;
}

void put_server(ServerList& servers, formats::ServerLine line) {
  std::erase_if(servers, [&line](const formats::ServerLine& each) { return each.id == line.id; });
  const auto behind = std::ranges::upper_bound(servers, line.id, {}, &formats::ServerLine::id);
  servers.insert(behind, std::move(line));
}

bool read_members(std::string_view text, ServerList& servers, bool skips_groups) {
  servers.clear();
  return for_each_part(text, ",\n", [&](std::string_view line) {
    if (line.starts_with(version_key) || line.starts_with('#') || (skips_groups && formats::GroupLines::takes(line))) {
      return true;
    }
    std::optional<formats::ServerLine> parsed = parse_member(line);
    if (parsed) {
      put_server(servers, std::move(*parsed));
    }
    return parsed.has_value();
  });
}

bool has_line(ServerLines lines, std::uint64_t id) {
  return std::ranges::find(lines, id, &formats::ServerLine::id) != lines.end();
}

const formats::ServerLine* find_line(ServerLines lines, NodeId id) {
  const auto found = std::ranges::find(lines, raw(id), &formats::ServerLine::id);
  return found == lines.end() ? nullptr : &*found;
}

Result<formats::ServerLine> parse_line(NodeId id, const std::string& address) {
  return formats::parse_server_line("server." + std::to_string(raw(id)), address);
}

ServerList servers_of(const raft::Configuration& configuration) {
  ServerList servers;
  for (const raft::Member& member : configuration.members) {
    const std::optional<formats::ServerLine> line =
        parse_member(std::string(line_key) + std::to_string(raw(member.id)) + "=" + member.address);
    const raft::MemberRole role = line && line->observer ? raft::MemberRole::learner : raft::MemberRole::voter;
    if (line && member.role == role) {
      servers.push_back(*line);
    }
  }
  return servers;
}

std::string describe(const ServerList& servers) {
  return list_of(
      servers,
      [&](const formats::ServerLine& line) {
        return std::string(line_key) + std::to_string(line.id) + "=" + formats::canonical_value(line);
      },
      "\n");
}

std::string describe_members(const raft::Configuration& configuration) {
  return describe(servers_of(configuration)) + formats::group_lines(configuration.groups);
}

Result<QuorumGroups> parse_groups(std::string_view text) {
  return formats::GroupLines::in(text).resolve(formats::quorums_of(parse_servers(text), {}).voters);
}

ServerList parse_servers(std::string_view text) {
  ServerList servers;
  ensure(read_members(text, servers, /*skips_groups=*/true), "the output of describe() can be parsed");
  return servers;
}

}  // namespace quorate::node
