#pragma once

// Finds the voters that the cluster still needs for a quorum, although the configuration files of other voters have
// dropped their lines. This happens in a move to new hosts, where nobody edits the files of the old hosts
// again. ZooKeeper's quorums follow each server's own file, so its operators then switch the old hosts off.

#include <map>
#include <optional>
#include <vector>

#include "replicated_log/formats/peer/listed_servers.hpp"
#include "replicated_log/raft/common/configuration.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// The file of each reachable member, this server included. It is null if the member has not reported its file.
using ReachableFiles = std::map<NodeId, const formats::ListedServers*>;

// A change that frees the cluster from dropped voters. They become observers, so they keep their data and their
// clients, and they vote again if the files are put back.
struct Demotion {
  std::vector<NodeId> kept;        // The voters that the shorter list names.
  std::vector<NodeId> successors;  // The servers that the shorter list names as voters, and that do not vote yet.
  std::vector<NodeId> demoted;     // Never empty.
  std::vector<NodeId> promoted;    // The successors whose own files agree. Empty unless all other voters are demoted.
  QuorumGroups groups;             // The groups and weights after the change.
};

// Returns a demotion if the voters agree on exactly one shorter list, and its reachable voters are no quorum of
// `current`. Voters and successors agree on a list if it is in their files, and they are a quorum of it. A voter
// outside the list is demoted if it is unreachable, or if no reachable voter or successor of the list names it.
[[nodiscard]] std::optional<Demotion> find_demotion(const raft::Configuration& current, const ReachableFiles& files);

// Returns the dropped voters, if the other reachable voters are no quorum without them. A voter counts as dropped if
// it is due to be demoted, or if the files of voters and their successors that omit it number at least half of the
// voters.
[[nodiscard]] std::vector<NodeId> needed_dropped_voters(const raft::Configuration& current,
                                                        const ReachableFiles& files);

}  // namespace quorate::node
