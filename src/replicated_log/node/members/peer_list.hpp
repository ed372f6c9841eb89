#pragma once

// Builds the list of servers that the peer port knows. The log decides which servers are members, and the server lines
// only supply addresses (R-805; design chapter 5).

#include <span>
#include <string>
#include <vector>

#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/node/members/address_matcher.hpp"
#include "replicated_log/paxos/cluster.hpp"
#include "replicated_log/raft/common/configuration.hpp"
#include "replicated_log/raft/common/progress.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// The identity and the address of another server.
struct Peer {
  NodeId id{};
  // The incarnation of the current member, or of the server that is being admitted. It is zero for a non-member, to
  // which this server opens only bootstrap connections.
  paxos::Incarnation incarnation;
  std::string host;  // Empty if unknown. The peer can still dial this server.
  std::uint16_t port = 0;

  friend bool operator==(const Peer&, const Peer&) = default;
};

// Returns all listed servers except `self`, as non-members.
[[nodiscard]] std::vector<Peer> listed_peers(ServerLines listed, NodeId self);

// Returns the hosts of all addresses in the lines with this id. `lines` may have any order, and may repeat an id.
[[nodiscard]] std::vector<std::string> hosts_in(ServerLines lines, NodeId id);

struct PeerList {
  std::vector<Peer> peers;
  paxos::Seats removed;  // Incarnations that are never accepted again.
};
// Identifies the removed members that must stay connected for now.
struct Served {
  // The followers that this server tracks as the leader. They include recently removed servers, which stay connected to
  // learn of their removal.
  std::span<const raft::Progress> peers = {};
  // The current leader. It stays connected even if it is being removed, because it has to commit that removal and then
  // transfer its leadership.
  NodeId leader = {};
  // For each id, the incarnation that was a member last. Earlier incarnations with that id do not stay connected.
  std::span<const paxos::Seat> seats = {};
  // Members that are dialed at their address in the log, regardless of the server lines.
  std::span<const NodeId> elsewhere = {};
};
[[nodiscard]] PeerList peers_of(const raft::Configuration& configuration, const Served& served, ServerLines listed,
                                NodeId self);

// Adds the members of the newest configuration in `salvage` that `list` does not know as members or as removed. Only a
// configuration after `logged` counts. A damaged server needs them to fetch the entries before its salvaged ones, and
// they may have lost the entry that names this server.
void add_salvaged_members(PeerList& list, std::span<const raft::SalvagedRun> salvage, raft::LogId logged,
                          ServerLines listed, NodeId self);

// Adds the servers in `wanted` that are not in `peers` yet, as non-members. Skips `self`.
void add_wanted(std::vector<Peer>& peers, const std::vector<formats::ServerLine>& wanted, NodeId self);

// Describes how the server lines differ from the members in the log, or returns an empty string (design chapter 5).
[[nodiscard]] std::string difference_between(ServerLines listed, const raft::Configuration& configuration,
                                             const HostLookup& lookup = {});
// Returns advice for the operator on resolving what difference_between() reports, in whole sentences.
[[nodiscard]] std::string remedy_for_difference(bool reconfig_enabled);
// The same for a server that reaches no quorum of the voters in `configuration`.
[[nodiscard]] std::string remedy_without_quorum(const raft::Configuration& configuration);

}  // namespace quorate::node
