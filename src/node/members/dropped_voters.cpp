#include "node/members/dropped_voters.hpp"

#include <algorithm>
#include <iterator>

#include "raft/common/membership.hpp"
#include "raft/common/quorum.hpp"

namespace quorate::node {

namespace {

const formats::ListedServers* reported_file(const ReachableFiles& files, NodeId member) {
  const auto found = files.find(member);
  return found == files.end() ? nullptr : found->second;
}

bool is_known_to_omit(const formats::ListedServers* file, NodeId server) {
  return file != nullptr && !std::ranges::binary_search(file->ids, server);
}

std::vector<NodeId> voters_kept_by(const formats::ListedServers& file, const std::vector<NodeId>& voters) {
  std::vector<NodeId> kept;
  std::ranges::set_intersection(voters, file.ids, std::back_inserter(kept));
  return kept;
}

// Returns the quorums that ZooKeeper would use with this file.
QuorumSystem quorums_in_file(const formats::ListedServers& file) {
  QuorumSystem quorums{.groups = file.groups};
  std::ranges::set_difference(file.ids, file.observers.value_or(std::vector<NodeId>()),
                              std::back_inserter(quorums.voters));
  return quorums;
}

// Returns whether the voters whose files keep the same voters as `file` are a quorum of that file. One file alone may
// be mistyped, so it counts only in a cluster of two voters, which has no other way to move.
bool is_agreed_on(const formats::ListedServers& file, const std::vector<NodeId>& voters, const ReachableFiles& files) {
  const std::vector<NodeId> kept = voters_kept_by(file, voters);
  std::vector<NodeId> agreeing;
  std::ranges::copy_if(kept, std::back_inserter(agreeing), [&](NodeId voter) {
    const formats::ListedServers* const other = reported_file(files, voter);
    return other != nullptr && voters_kept_by(*other, voters) == kept && other->groups == file.groups;
  });
  return (agreeing.size() > 1 || voters.size() == 2) && quorums_in_file(file).is_quorum(agreeing);
}

// Returns a file with the shorter list on which voters agree. If there are two such lists, nothing tells which hosts
// are meant to stay, so this returns null.
const formats::ListedServers* find_shorter_list(const std::vector<NodeId>& voters, const ReachableFiles& files) {
  const formats::ListedServers* found = nullptr;
  for (const NodeId voter : voters) {
    const formats::ListedServers* const file = reported_file(files, voter);
    if (file == nullptr || voters_kept_by(*file, voters) == voters || !is_agreed_on(*file, voters, files)) {
      continue;
    }
    if (found != nullptr && voters_kept_by(*found, voters) != voters_kept_by(*file, voters)) {
      return nullptr;
    }
    found = file;
  }
  return found;
}

}  // namespace

std::optional<Demotion> find_demotion(const raft::Configuration& current, const ReachableFiles& files) {
  const QuorumSystem quorums = raft::incoming_quorums(current);
  const formats::ListedServers* const list = find_shorter_list(quorums.voters, files);
  if (list == nullptr || raft::is_joint(current)) {
    return std::nullopt;
  }
  Demotion demotion{.kept = voters_kept_by(*list, quorums.voters), .demoted = {}, .groups = {}};
  const auto is_kept = [&demotion](NodeId id) { return std::ranges::binary_search(demotion.kept, id); };
  if (quorums.is_quorum([&](NodeId id) { return is_kept(id) && files.contains(id); })) {
    return std::nullopt;
  }
  std::ranges::copy_if(quorums.voters, std::back_inserter(demotion.demoted), [&](NodeId voter) {
    const auto lets_it_go = [&](NodeId kept) {
      return !files.contains(kept) || is_known_to_omit(reported_file(files, kept), voter);
    };
    return !is_kept(voter) && (!files.contains(voter) || std::ranges::all_of(demotion.kept, lets_it_go));
  });
  if (demotion.demoted.empty()) {
    return std::nullopt;
  }
  // Under groups, a demoted voter counts as one that is down. A demotion therefore helps only together with the
  // groups of the shorter list, which have no place for any other voter.
  if (!current.groups.empty()) {
    if (demotion.kept.size() + demotion.demoted.size() < quorums.voters.size()) {
      return std::nullopt;
    }
    demotion.groups = list->groups;
  }
  return demotion;
}

std::vector<NodeId> needed_dropped_voters(const raft::Configuration& current, const ReachableFiles& files) {
  std::vector<NodeId> voters;
  for (const raft::Member& member : current.members) {
    if (raft::is_voter(current, member.id)) {
      voters.push_back(member.id);
    }
  }
  const std::optional<Demotion> due = find_demotion(current, files);
  std::vector<NodeId> dropped;
  std::ranges::copy_if(voters, std::back_inserter(dropped), [&](NodeId voter) {
    const auto omits_it = [&](NodeId other) { return is_known_to_omit(reported_file(files, other), voter); };
    return 2 * std::ranges::count_if(voters, omits_it) >= std::ssize(voters) ||
           (due && std::ranges::binary_search(due->demoted, voter));
  });
  const auto remains = [&](NodeId id) { return files.contains(id) && !std::ranges::binary_search(dropped, id); };
  if (dropped.empty() || raft::Electorate(current).has_quorum(remains)) {
    return {};
  }
  return dropped;
}

}  // namespace quorate::node
