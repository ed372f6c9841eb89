#include "replicated_log/node/members/wildcard_lines.hpp"

#include <utility>
#include <vector>

#include "replicated_log/formats/server_line.hpp"

namespace quorate::node {

namespace {

bool has_wildcard_host(const formats::ServerLine& line) {
  return formats::is_wildcard(line.addresses.front().host);
}

// Returns the usable lines that the other members have for the leader, in the order of their ids.
std::vector<formats::ServerLine> lines_reported_for(NodeId self, const raft::Configuration& current,
                                                    const std::function<std::string_view(NodeId)>& our_line_at) {
  std::vector<formats::ServerLine> lines;
  for (const raft::Member& member : current.members) {
    const std::string value(member.id == self ? std::string_view() : our_line_at(member.id));
    if (auto line = parse_line(self, value); line && !has_wildcard_host(*line)) {
      lines.push_back(std::move(*line));
    }
  }
  return lines;
}

// The logged line stays while any file agrees with it, so that files that differ do not make it change back and forth.
std::string line_from_reports(const raft::Member& leader, const formats::ServerLine& logged,
                              std::vector<formats::ServerLine> reported) {
  for (formats::ServerLine& line : reported) {
    line.observer = logged.observer;
    if (formats::canonical_value(line) == formats::canonical_value(logged)) {
      return leader.address;
    }
  }
  return reported.empty() ? leader.address : formats::canonical_value(reported.front());
}

}  // namespace

std::string line_to_report(ServerLines listed, NodeId id) {
  const formats::ServerLine* const line = find_line(listed, id);
  return line == nullptr || has_wildcard_host(*line) ? std::string() : formats::canonical_value(*line);
}

std::optional<Joiners::Step> replace_wildcards(ServerLines listed, const raft::Configuration& current, NodeId self,
                                               const std::function<std::string_view(NodeId)>& our_line_at,
                                               const raft::Configuration* initial) {
  const formats::ServerLine* const own = find_line(listed, self);
  const bool is_own_wildcard = own != nullptr && has_wildcard_host(*own);
  if (raft::is_joint(current) || (initial == nullptr && !is_own_wildcard)) {
    return std::nullopt;
  }
  const auto reported = is_own_wildcard ? lines_reported_for(self, current, our_line_at) : ServerList();
  Joiners::Step step{
      .target = current.members,
      .words = "updating /zookeeper/config to the real address of a server that lists itself by a wildcard"};
  for (raft::Member& member : step.target) {
    auto logged = parse_line(member.id, member.address);
    if (logged && initial == nullptr && member.id == self) {
      member.address = line_from_reports(member, *logged, reported);
    }
    const raft::Member* const first = initial != nullptr ? raft::find_member(*initial, member.id) : nullptr;
    if (logged && first != nullptr && first->address == member.address && has_wildcard_host(*logged)) {
      const auto* const real =
          member.id == self && !reported.empty() ? &reported.front() : find_line(listed, member.id);
      if (real != nullptr && !has_wildcard_host(*real)) {
        logged->addresses.front().host = real->addresses.front().host;
        member.address = formats::canonical_value(*logged);
      }
    }
  }
  return step.target == current.members ? std::nullopt : std::optional(std::move(step));
}

}  // namespace quorate::node
