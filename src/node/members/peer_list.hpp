#pragma once

// Whom the peer port knows: the members of the configuration, which the log decides, and the servers that are listed,
// which only says where they are (R-805; design chapter 5). Pure.

#include <span>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "node/common/server_list.hpp"
#include "node/members/address_matcher.hpp"
#include "paxos/cluster.hpp"
#include "raft/common/configuration.hpp"
#include "raft/common/progress.hpp"

namespace quorate::node {

// Another server, as this one knows it now.
struct Peer {
  NodeId id{};
  // Of the member by the present configuration, or of who is being admitted. 0, 0: no member, this side opens founding
  // lanes only.
  paxos::Incarnation incarnation;
  std::string host;  // Empty: unknown; it may connect to this server all the same.
  std::uint16_t port = 0;

  friend bool operator==(const Peer&, const Peer&) = default;
};

// All that are listed but `self`, as strangers.
[[nodiscard]] std::vector<Peer> listed_peers(ServerLines listed, NodeId self);

struct PeerList {
  std::vector<Peer> peers;
  paxos::Seats removed;  // Incarnations that are never let in again.
};
// Who is served though it is a member no more.
struct Served {
  std::span<const raft::Progress> peers = {};  // Who was removed lately has to learn of it from the leader.
  // It may be removed and lead until that is committed, for which it needs the answers, and then names its successor
  //
  NodeId leader = {};
  // By id, the data directory that was a member last: of several removed ones that is who is served.
  std::span<const paxos::Seat> seats = {};
  // Members that are looked for where the log has them, whatever the server lines say.
  std::span<const NodeId> elsewhere = {};
};
[[nodiscard]] PeerList peers_of(const raft::Configuration& configuration, const Served& served, ServerLines listed,
                                NodeId self);

// Adds who is to be a member and is not known yet, as strangers; `self` may be one of them.
void add_wanted(std::vector<Peer>& peers, const std::vector<formats::ServerLine>& wanted, NodeId self);

// How the server lines differ from the members that the log names; empty: they do not (design chapter 5).
[[nodiscard]] std::string difference_between(ServerLines listed, const raft::Configuration& configuration,
                                             const HostLookup& lookup = {});
// What ends such a difference in a cluster with this setting, in whole sentences.
[[nodiscard]] std::string remedy_for_difference(const raft::Configuration& configuration, bool reconfig_enabled);

}  // namespace quorate::node
