#include "replicated_log/formats/quorum_groups.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "replicated_log/raft/common/quorum.hpp"
#include "support/base/limits.hpp"
#include "support/base/text.hpp"

namespace quorate::formats {
namespace {

// Each server's group and weight, where the lines give them.
struct Assignments {
  std::map<NodeId, std::uint64_t> groups;
  std::map<NodeId, std::uint64_t> weights;
};

std::optional<std::uint64_t> number_up_to(std::string_view text, std::uint64_t max) {
  const auto number = parse_number<std::uint64_t>(trimmed(text));
  return number <= max ? number : std::nullopt;
}

Result<void> assign(const std::string& key, std::string_view value, Assignments& into) {
  const auto invalid = [&key](const std::string& why) { return failure(ErrorCode::invalid, key + why); };
  const auto number = number_up_to(std::string_view(key).substr(key.find('.') + 1), server_id_max);
  if (!number) {
    return invalid(" does not end in a number");
  }
  if (key.starts_with("weight.")) {
    const auto weight = number_up_to(value, voter_weight_max);
    into.weights[node_id(*number)] = weight.value_or(0);
    return weight ? Result<void>() : invalid(" must be a whole number from 0 to " + std::to_string(voter_weight_max));
  }
  for (const std::string_view part : split(value.substr(0, value.find_last_not_of(':') + 1), ':')) {
    const auto id = number_up_to(part, server_id_max);
    if (!id) {
      return invalid(" must have server ids with colons between them, such as 1:2:3");
    }
    if (!into.groups.try_emplace(node_id(*id), *number).second) {
      return invalid(" names server " + std::to_string(*id) + " again; put each server into one group");
    }
  }
  return {};
}

std::string lines_of_groups(const QuorumGroups& groups, std::string_view separator, bool has_all_weights) {
  std::map<std::uint64_t, std::string> members;
  for (const GroupMember& each : groups) {
    append_item(members[each.group], std::to_string(raw(each.server)), ":");
  }
  std::string text;
  for (const auto& [group, ids] : members) {
    append_item(text, "group." + std::to_string(group) + "=" + ids, separator);
  }
  for (const GroupMember& each : groups) {
    if (has_all_weights || each.weight != 1) {
      append_item(text, "weight." + std::to_string(raw(each.server)) + "=" + std::to_string(each.weight), separator);
    }
  }
  return text;
}

}  // namespace

QuorumSystem quorums_of(std::span<const ServerLine> servers, const QuorumGroups& groups) {
  QuorumSystem system{.groups = groups};
  for (const ServerLine& line : servers) {
    if (!line.observer) {
      system.voters.push_back(node_id(line.id));
    }
  }
  return system;
}

GroupLines GroupLines::in(std::string_view text) {
  GroupLines lines;
  for (const std::string_view row : split_nonempty(text, '\n')) {
    for (const std::string_view line : split_nonempty(row, ',')) {
      if (const std::size_t equals = line.find('='); takes(trimmed(line))) {
        lines.add(trimmed(line.substr(0, equals)),
                  equals == std::string_view::npos ? "" : trimmed(line.substr(equals + 1)));
      }
    }
  }
  return lines;
}

std::vector<std::uint64_t> GroupLines::weighted_ids() const {
  std::vector<std::uint64_t> ids;
  for (const auto& [key, value] : lines_) {
    if (const auto id = number_up_to(key.substr(key.find('.') + 1), server_id_max); id && key.starts_with("weight.")) {
      ids.push_back(*id);
    }
  }
  return ids;
}

Result<QuorumGroups> GroupLines::resolve(const std::vector<NodeId>& voters) const {
  const auto is_group = [](const auto& line) { return line.first.starts_with("group."); };
  const auto group_count = std::ranges::count_if(lines_, is_group);
  const bool has_equal_weights =
      std::ranges::all_of(lines_, [&](const auto& line) { return is_group(line) || line.second == "1"; });
  if (group_count == 0 && has_equal_weights) {
    return QuorumGroups();
  }
  Assignments given;
  for (const auto& [key, value] : lines_) {
    if (Result<void> assigned = assign(key, value, given); !assigned) {
      return std::unexpected(std::move(assigned.error()));
    }
  }
  for (const NodeId voter : voters) {
    if (!given.groups.contains(voter)) {
      return failure(ErrorCode::invalid, "server " + std::to_string(raw(voter)) +
                                             " is a voter but is in no group; name it in a line such as group.1=1:2:3");
    }
    given.weights.try_emplace(voter, 1);
  }
  // Every release has taken this for plain majorities, even if the group also names servers that do not vote.
  if (group_count == 1 && has_equal_weights) {
    return QuorumGroups();
  }
  QuorumSystem system{.voters = voters};
  for (const auto& [server, group] : given.groups) {
    if (const auto weight = given.weights.find(server); weight != given.weights.end()) {
      system.groups.push_back({.server = server, .group = group, .weight = weight->second});
    }
  }
  if (!are_well_formed(system.groups)) {
    return failure(ErrorCode::invalid, "the groups name more than " + std::to_string(limits::servers_max) + " servers");
  }
  if (!system.is_quorum(voters)) {
    return failure(
        ErrorCode::invalid,
        "under these groups and weights, even all voters together are no quorum; give the voters weight, and "
        "remove the weight lines of observers and of servers that are not listed");
  }
  return voters.size() <= raft::voters_max && system.is_plain() ? QuorumGroups() : std::move(system.groups);
}

std::string group_lines(const QuorumGroups& groups) {
  return groups.empty() ? "" : "\n" + lines_of_groups(groups, "\n", /*has_all_weights=*/true);
}

std::string describe_groups(const QuorumGroups& groups) {
  return groups.empty() ? "plain majorities" : lines_of_groups(groups, " ", /*has_all_weights=*/false);
}

void pack_groups(Packer& packer, const QuorumGroups& groups) {
  packer.write_varint(groups.size());
  for (const GroupMember& each : groups) {
    packer.write_varint(encoded(each.server));
    packer.write_varint(each.group);
    packer.write_varint(each.weight);
  }
}

QuorumGroups unpack_groups(Unpacker& unpacker) {
  QuorumGroups groups(unpacker.read_varint_up_to(limits::servers_max));
  for (GroupMember& each : groups) {
    each = {
        .server = NodeId{unpacker.read_varint()}, .group = unpacker.read_varint(), .weight = unpacker.read_varint()};
  }
  if (!are_well_formed(groups)) {
    unpacker.fail();
  }
  return groups;
}

}  // namespace quorate::formats
