#include "replicated_log/node/members/peer_list.hpp"

#include <algorithm>
#include <string>

#include "replicated_log/formats/entry/configuration.hpp"

namespace quorate::node {

namespace {

void set_address(Peer& peer, const formats::ServerLine& line) {
  peer.host = line.addresses.front().host;
  peer.port = line.addresses.front().quorum_port;
}

// The local server line takes precedence, because an operator who moves a server edits the files and not the log.
void locate(Peer& peer, const std::string& address, const formats::ServerLine* line) {
  if (line != nullptr) {
    set_address(peer, *line);
  } else if (const auto parsed = parse_line(peer.id, address)) {
    set_address(peer, *parsed);
  }
}

void add_peer(std::vector<Peer>& peers, Peer peer) {
  if (std::ranges::find(peers, peer.id, &Peer::id) == peers.end()) {
    peers.push_back(std::move(peer));
  }
}

// Returns a configuration without members if there is none after `logged`.
raft::Configuration newest_configuration(std::span<const raft::SalvagedRun> salvage, raft::LogId logged) {
  raft::Configuration newest;
  for (const raft::SalvagedRun& run : salvage) {
    for (const raft::Entry& entry : run.entries) {
      const raft::LogId id{.term = entry.term, .index = entry.index};
      if (entry.kind == raft::EntryKind::configuration && id > logged) {
        newest = formats::decode_configuration(entry.command.view()).value_or(newest);
        logged = id;
      }
    }
  }
  return newest;
}

// Whether this removed incarnation must stay connected for now.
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

std::vector<Peer> listed_peers(ServerLines listed, NodeId self) {
  std::vector<Peer> peers;
  for (const formats::ServerLine& line : listed) {
    if (line.id != raw(self)) {
      peers.push_back(Peer{.id = node_id(line.id), .incarnation = {}, .host = {}});
      set_address(peers.back(), line);
    }
  }
  return peers;
}

std::vector<std::string> hosts_in(ServerLines lines, NodeId id) {
  std::vector<std::string> hosts;
  for (const formats::ServerLine& line : lines) {
    for (const formats::ServerAddress& address : line.addresses) {
      if (node_id(line.id) == id) {
        hosts.push_back(address.host);
      }
    }
  }
  return hosts;
}

PeerList peers_of(const raft::Configuration& configuration, const Served& served, ServerLines listed, NodeId self) {
  PeerList list;
  for (const raft::Member& member : configuration.members) {
    if (member.id != self) {
      Peer peer{.id = member.id, .incarnation = {member.incarnation_high, member.incarnation_low}, .host = {}};
      const bool is_elsewhere = std::ranges::find(served.elsewhere, member.id) != served.elsewhere.end();
      locate(peer, member.address, is_elsewhere ? nullptr : find_line(listed, member.id));
      add_peer(list.peers, std::move(peer));
    }
  }
  for (const raft::RemovedMember& gone : configuration.removed) {
    const paxos::Incarnation incarnation{gone.incarnation_high, gone.incarnation_low};
    if (gone.id != self && is_served(gone, configuration, served)) {
      Peer peer{.id = gone.id, .incarnation = incarnation, .host = {}};
      locate(peer, {}, find_line(listed, gone.id));
      add_peer(list.peers, std::move(peer));
    } else {
      list.removed.push_back({.id = gone.id, .incarnation = incarnation});
    }
  }
  for (Peer& peer : listed_peers(listed, self)) {
    add_peer(list.peers, std::move(peer));
  }
  std::ranges::sort(list.peers, {}, &Peer::id);
  return list;
}

void add_salvaged_members(PeerList& list, std::span<const raft::SalvagedRun> salvage, raft::LogId logged,
                          ServerLines listed, NodeId self) {
  const raft::Configuration salvaged = newest_configuration(salvage, logged);
  for (const raft::Member& member : salvaged.members) {
    const paxos::Seat seat{.id = member.id, .incarnation = {member.incarnation_high, member.incarnation_low}};
    if (member.id == self || std::ranges::count(list.removed, seat) > 0) {
      continue;
    }
    std::erase_if(list.peers,
                  [&](const Peer& peer) { return peer.id == member.id && peer.incarnation == paxos::Incarnation{}; });
    Peer peer{.id = member.id, .incarnation = seat.incarnation, .host = {}};
    locate(peer, member.address, find_line(listed, member.id));
    add_peer(list.peers, std::move(peer));
  }
  std::ranges::sort(list.peers, {}, &Peer::id);
}

void add_wanted(std::vector<Peer>& peers, const std::vector<formats::ServerLine>& wanted, NodeId self) {
  for (const formats::ServerLine& line : wanted) {
    if (line.id == raw(self)) {
      continue;
    }
    Peer peer{.id = node_id(line.id), .incarnation = {}, .host = {}};
    set_address(peer, line);
    add_peer(peers, std::move(peer));
  }
  std::ranges::sort(peers, {}, &Peer::id);
}

namespace {

// A wildcard matches any host, but the ports must still be equal.
bool is_same_place(const formats::ServerLine& logged, const formats::ServerLine& listed, AddressMatcher& matcher) {
  const formats::ServerAddress& one = logged.addresses.front();
  const formats::ServerAddress& other = listed.addresses.front();
  return one.quorum_port == other.quorum_port && one.election_port == other.election_port &&
         (formats::is_wildcard(one.host) || formats::is_wildcard(other.host) || matcher.overlaps(logged, listed));
}

bool has_same_client_address(const formats::ServerLine& logged, const formats::ServerLine& listed,
                             AddressMatcher& matcher) {
  const auto client_side = [](const formats::ServerLine& line) {
    return formats::ServerLine{.addresses = {{.host = line.client_host, .quorum_port = line.client_port}}};
  };
  return is_same_place(client_side(logged), client_side(listed), matcher);
}

}  // namespace

std::string difference_between(ServerLines listed, const raft::Configuration& configuration, const HostLookup& lookup) {
  AddressMatcher matcher(lookup);
  std::string text;
  const auto note = [&text](NodeId id, const char* what) {
    text += (text.empty() ? "server " : ", server ") + std::to_string(raw(id)) + " " + what;
  };
  for (const formats::ServerLine& line : listed) {
    const NodeId id = node_id(line.id);
    const raft::Member* const member = raft::find_member(configuration, id);
    if (member == nullptr) {
      note(id, "is listed but is not a member");
      continue;
    }
    const auto logged = parse_line(id, member->address);
    if (!logged) {
      continue;
    }
    if (logged->observer != line.observer) {
      note(id, line.observer ? "is listed as an observer but is a voter" : "is listed as a voter but is an observer");
    }
    if (!is_same_place(*logged, line, matcher)) {
      note(id, "is listed at another address");
    }
    if (!has_same_client_address(*logged, line, matcher)) {
      note(id, "is listed with another client address");
    }
  }
  for (const raft::Member& member : configuration.members) {
    if (find_line(listed, member.id) == nullptr) {
      note(member.id, "is a member but is not listed");
    }
  }
  return text;
}

std::string remedy_for_difference(bool reconfig_enabled) {
  return reconfig_enabled ? "Correct the server lines, or change the membership with quorate members."
                          : "Give all running members the same server lines, restart them one at a time, and "
                            "start the servers that are listed; the membership then follows.";
}

std::string remedy_without_quorum(const raft::Configuration& configuration) {
  std::string voters;
  for (const raft::Member& member : configuration.members) {
    if (member.role == raft::MemberRole::voter) {
      append_item(voters, std::to_string(raw(member.id)));
    }
  }
  const char* const needed = configuration.groups.empty() ? "a majority" : "a quorum";
  return std::string(
             "This server reaches no quorum. Taking lines out of the files cannot bring one back, because only a "
             "leader changes the membership. List and start ") +
         needed + " of the present voters, which are " + voters +
         ". If they are gone for good, quorate doctor may advise quorate rescue.";
}

}  // namespace quorate::node
