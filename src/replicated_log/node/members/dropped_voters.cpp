#include "replicated_log/node/members/dropped_voters.hpp"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <set>

#include "replicated_log/raft/common/quorum.hpp"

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
  std::ranges::set_difference(file.ids, file.observers, std::back_inserter(quorums.voters));
  return quorums;
}

// Returns the servers that `file` names as voters, and that do not vote yet.
std::vector<NodeId> successors_in(const formats::ListedServers& file, const std::vector<NodeId>& voters) {
  std::vector<NodeId> successors;
  std::ranges::set_difference(quorums_in_file(file).voters, voters, std::back_inserter(successors));
  return successors;
}

bool has_same_list(const formats::ListedServers* other, const formats::ListedServers& file,
                   const std::vector<NodeId>& voters) {
  return other != nullptr && voters_kept_by(*other, voters) == voters_kept_by(file, voters) &&
         other->groups == file.groups;
}

// Returns the successors in `file` whose own files keep the same voters, and make them voters too.
std::vector<NodeId> agreeing_successors(const formats::ListedServers& file, const std::vector<NodeId>& voters,
                                        const ReachableFiles& files) {
  std::vector<NodeId> successors = successors_in(file, voters);
  std::erase_if(successors, [&](NodeId id) {
    const formats::ListedServers* const own = reported_file(files, id);
    return own == nullptr || !has_same_list(own, file, voters) ||
           !std::ranges::binary_search(quorums_in_file(*own).voters, id);
  });
  return successors;
}

// Returns whether the voters and successors whose files keep the same voters as `file` are a quorum of that file, and
// include a voter. One file alone may be mistyped, so it counts only in a cluster of two voters, which has no other way
// to move.
bool is_agreed_on(const formats::ListedServers& file, const std::vector<NodeId>& voters, const ReachableFiles& files) {
  std::vector<NodeId> agreeing = voters_kept_by(file, voters);
  std::erase_if(agreeing, [&](NodeId voter) { return !has_same_list(reported_file(files, voter), file, voters); });
  if (agreeing.empty()) {
    return false;
  }
  std::ranges::copy(agreeing_successors(file, voters, files), std::back_inserter(agreeing));
  std::ranges::sort(agreeing);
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

// Counts the voters whose files omit `server`, and the successors that agree with such a file.
std::size_t count_omissions(NodeId server, const std::vector<NodeId>& voters, const ReachableFiles& files) {
  std::set<NodeId> omitting;
  for (const NodeId voter : voters) {
    const formats::ListedServers* const file = reported_file(files, voter);
    if (file != nullptr && is_known_to_omit(file, server)) {
      const std::vector<NodeId> successors = agreeing_successors(*file, voters, files);
      omitting.insert(voter);
      omitting.insert(successors.begin(), successors.end());
    }
  }
  return omitting.size();
}

}  // namespace

std::optional<Demotion> find_demotion(const raft::Configuration& current, const ReachableFiles& files) {
  const QuorumSystem quorums = raft::incoming_quorums(current);
  const formats::ListedServers* const list = find_shorter_list(quorums.voters, files);
  if (list == nullptr || raft::is_joint(current)) {
    return std::nullopt;
  }
  Demotion demotion{.kept = voters_kept_by(*list, quorums.voters),
                    .successors = successors_in(*list, quorums.voters),
                    .demoted = {},
                    .promoted = {},
                    .groups = {}};
  const auto is_kept = [&demotion](NodeId id) { return std::ranges::binary_search(demotion.kept, id); };
  if (quorums.is_quorum([&](NodeId id) { return is_kept(id) && files.contains(id); })) {
    return std::nullopt;
  }
  std::ranges::copy_if(quorums.voters, std::back_inserter(demotion.demoted), [&](NodeId voter) {
    const auto lets_it_go = [&](NodeId kept) {
      return !files.contains(kept) || is_known_to_omit(reported_file(files, kept), voter);
    };
    if (files.contains(voter) && !std::ranges::all_of(demotion.successors, lets_it_go)) {
      return false;
    }
    return !is_kept(voter) && (!files.contains(voter) || std::ranges::all_of(demotion.kept, lets_it_go));
  });
  if (demotion.demoted.empty()) {
    return std::nullopt;
  }
  const bool demotes_all = demotion.kept.size() + demotion.demoted.size() == quorums.voters.size();
  if (demotes_all) {
    demotion.promoted = agreeing_successors(*list, quorums.voters, files);
    demotion.promoted.resize(std::min(demotion.promoted.size(), raft::voters_max - demotion.kept.size()));
  }
  // The cluster's groups would still count the weight of a demoted voter, as if it were down. So the change
  // must also switch to the groups in the new files. Those give no group to a dropped voter, and every voter needs one,
  // so all dropped voters must be demoted at once.
  if (!current.groups.empty()) {
    if (!demotes_all) {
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
    return 2 * count_omissions(voter, voters, files) >= voters.size() ||
           (due && std::ranges::binary_search(due->demoted, voter));
  });
  const auto remains = [&](NodeId id) { return files.contains(id) && !std::ranges::binary_search(dropped, id); };
  if (dropped.empty() || raft::Electorate(current).has_quorum(remains)) {
    return {};
  }
  return dropped;
}

}  // namespace quorate::node
