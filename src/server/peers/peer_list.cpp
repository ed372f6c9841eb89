#include "server/peers/peer_list.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace quorate::server {

namespace {

void place(Peer& peer, const wire::ServerLine& line) {
  peer.host = line.addresses.front().host;
  peer.port = line.addresses.front().quorum_port;
}

// The own list comes first: an operator who moves a server changes files, not the log.
void locate(Peer& peer, const std::string& address, const wire::ServerLine* line) {
  if (line != nullptr) {
    place(peer, *line);
  } else if (const auto parsed = wire::parse_server_line(fmt::format("server.{}", raw(peer.id)), address)) {
    place(peer, *parsed);
  }
}

void add(std::vector<Peer>& peers, Peer peer) {
  if (std::ranges::find(peers, peer.id, &Peer::id) == peers.end()) {
    peers.push_back(std::move(peer));
  }
}

// Whether it is the removed one that is still served.
bool is_served(const raft::RemovedMember& gone, const raft::Configuration& configuration, const Served& served) {
  if (raft::find_member(configuration, gone.id) != nullptr ||
      (gone.id != served.leader &&
       std::ranges::find(served.peers, gone.id, &raft::Progress::id) == served.peers.end())) {
    return false;
  }
  const auto last = std::ranges::find(served.seats, gone.id, &paxos::Seat::id);
  return last != served.seats.end()
             ? last->incarnation == paxos::Incarnation{gone.incarnation_high, gone.incarnation_low}
             : std::ranges::count(configuration.removed, gone.id, &raft::RemovedMember::id) == 1;
}

}  // namespace

wire::PeerIdentity identity_of(const storage::Identity& identity) {
  return {.cluster = {.high = identity.cluster_high, .low = identity.cluster_low},
          .server = identity.node,
          .incarnation = {.high = identity.incarnation_high, .low = identity.incarnation_low},
          .start = identity.starts};
}

std::vector<Peer> listed_peers(const ClusterConfig& listed, NodeId self) {
  std::vector<Peer> peers;
  for (const wire::ServerLine& line : listed.servers) {
    if (line.id != raw(self)) {
      peers.push_back(Peer{.id = node_id(line.id), .incarnation = {}, .host = {}});
      place(peers.back(), line);
    }
  }
  return peers;
}

PeerList peers_of(const raft::Configuration& configuration, const Served& served, const ClusterConfig& listed,
                  NodeId self) {
  PeerList list;
  for (const raft::Member& member : configuration.members) {
    if (member.id != self) {
      Peer peer{.id = member.id, .incarnation = {member.incarnation_high, member.incarnation_low}, .host = {}};
      const bool is_elsewhere = std::ranges::find(served.elsewhere, member.id) != served.elsewhere.end();
      locate(peer, member.address, is_elsewhere ? nullptr : listed.find(member.id));
      add(list.peers, std::move(peer));
    }
  }
  for (const raft::RemovedMember& gone : configuration.removed) {
    const paxos::Incarnation incarnation{gone.incarnation_high, gone.incarnation_low};
    if (gone.id != self && is_served(gone, configuration, served)) {
      Peer peer{.id = gone.id, .incarnation = incarnation, .host = {}};
      locate(peer, {}, listed.find(gone.id));
      add(list.peers, std::move(peer));
    } else {
      list.removed.push_back({.id = gone.id, .incarnation = incarnation});
    }
  }
  for (Peer& peer : listed_peers(listed, self)) {
    add(list.peers, std::move(peer));
  }
  std::ranges::sort(list.peers, {}, &Peer::id);
  return list;
}

void add_wanted(std::vector<Peer>& peers, const std::vector<wire::ServerLine>& wanted, NodeId self) {
  for (const wire::ServerLine& line : wanted) {
    if (line.id == raw(self)) {
      continue;
    }
    Peer peer{.id = node_id(line.id), .incarnation = {}, .host = {}};
    place(peer, line);
    add(peers, std::move(peer));
  }
  std::ranges::sort(peers, {}, &Peer::id);
}

std::string difference_between(const ClusterConfig& listed, const raft::Configuration& configuration) {
  std::string text;
  const auto add = [&text](NodeId id, const char* what) {
    text += fmt::format("{}server {} {}", text.empty() ? "" : ", ", raw(id), what);
  };
  for (const wire::ServerLine& line : listed.servers) {
    const NodeId id = node_id(line.id);
    const raft::Member* const member = raft::find_member(configuration, id);
    if (member == nullptr) {
      add(id, "is listed but is not a member");
    } else if (const auto logged = wire::parse_server_line(fmt::format("server.{}", line.id), member->address);
               logged && logged->observer != line.observer) {
      add(id, line.observer ? "is listed as an observer but is a voter" : "is listed as a voter but is an observer");
    } else if (logged && !wire::is_wildcard(line.addresses.front().host) &&
               !wire::is_wildcard(logged->addresses.front().host) &&
               std::pair(logged->addresses.front().host, logged->addresses.front().quorum_port) !=
                   std::pair(line.addresses.front().host, line.addresses.front().quorum_port)) {
      add(id, "is listed at another address");
    }
  }
  for (const raft::Member& member : configuration.members) {
    if (listed.find(member.id) == nullptr) {
      add(member.id, "is a member but is not listed");
    }
  }
  return text;
}

}  // namespace quorate::server
