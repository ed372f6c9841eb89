#include "replicated_log/node/members/relocation.hpp"

#include <algorithm>

#include "replicated_log/formats/peer/peer_hello.hpp"
#include "replicated_log/formats/server_line.hpp"

namespace quorate::node {

namespace {

std::uint64_t peer_address_digest(const formats::ServerLine& line) {
  const formats::ServerAddress& address = line.addresses.front();
  return formats::is_wildcard(address.host) ? 0 : formats::address_digest(address.host, address.quorum_port);
}

std::uint64_t line_digest(NodeId id, const std::string& value) {
  const auto line = parse_line(id, value);
  return line ? peer_address_digest(*line) : 0;
}

bool is_listed_as_logged(ServerLines listed, const raft::Configuration& configuration, NodeId id,
                         AddressMatcher& matcher) {
  return listed_address(listed, id) != 0 && logged_address(configuration, id) != 0 &&
         matcher.is_same(*find_line(listed, id), *parse_line(id, raft::find_member(configuration, id)->address));
}

}  // namespace

std::uint64_t listed_address(ServerLines listed, NodeId id) {
  const formats::ServerLine* const line = find_line(listed, id);
  return line == nullptr ? 0 : peer_address_digest(*line);
}

std::uint64_t logged_address(const raft::Configuration& configuration, NodeId id) {
  const raft::Member* const member = raft::find_member(configuration, id);
  return member == nullptr ? 0 : line_digest(id, member->address);
}

bool is_relocated(ServerLines listed, const raft::Configuration& current, const raft::Configuration& initial,
                  NodeId self, AddressMatcher& matcher) {
  const std::uint64_t own_listed = listed_address(listed, self);
  const std::uint64_t own_logged = logged_address(current, self);
  const bool are_both_known = own_listed != 0 && own_logged != 0;
  // If the two addresses differ as text but resolve alike, check the other members below. This machine may be a clone,
  // on which the original's host name often resolves to the clone itself.
  if (are_both_known && (own_listed == own_logged || !is_listed_as_logged(listed, current, self, matcher))) {
    return own_listed != own_logged;
  }
  bool one_differs = false;
  for (const raft::Member& member : current.members) {
    if (member.id == self || listed_address(listed, member.id) == 0 || logged_address(current, member.id) == 0) {
      continue;
    }
    if (is_listed_as_logged(listed, current, member.id, matcher) ||
        is_listed_as_logged(listed, initial, member.id, matcher)) {
      return false;
    }
    one_differs = true;
  }
  return one_differs;
}

// In a cluster that was restored from copies, the logged addresses lead to the original cluster. is_relocated() does
// not detect that on a server which joined later. So try a logged address only if a reconfig can explain it.
bool may_be_at_logged_address(ServerLines listed, const raft::Configuration& current,
                              const raft::Configuration& initial, NodeId id, std::uint64_t announced) {
  const std::uint64_t logged = logged_address(current, id);
  const bool was_never_moved = logged == logged_address(initial, id);
  const bool is_where_listed = announced != 0 && announced == listed_address(listed, id);
  return logged != 0 && !was_never_moved && !is_where_listed;
}

void keep_former_address(raft::Member& joiner, const std::string& former, std::uint64_t announced,
                         AddressMatcher& matcher) {
  const auto line = parse_line(joiner.id, former);
  if (announced == 0 || !line || former == joiner.address || announced == line_digest(joiner.id, joiner.address)) {
    return;
  }
  const auto is_announced = [&](const std::string& host) {
    return announced == formats::address_digest(host, line->addresses.front().quorum_port);
  };
  if (announced == peer_address_digest(*line) || std::ranges::any_of(matcher.addresses_of(*line), is_announced)) {
    joiner.address = former;
  }
}

std::optional<std::vector<raft::Member>> members_after_move(ServerLines listed, const raft::Configuration& current,
                                                            const raft::Configuration& first_served,
                                                            const std::function<std::uint64_t(NodeId)>& announced_by,
                                                            AddressMatcher& matcher) {
  const auto is_where_listed = [&](NodeId id) {
    const std::uint64_t address = listed_address(listed, id);
    return address != 0 && address == announced_by(id) &&
           logged_address(current, id) == logged_address(first_served, id);
  };
  if (raft::is_joint(current) || !std::ranges::all_of(current.members, is_where_listed, &raft::Member::id)) {
    return std::nullopt;
  }
  std::vector<raft::Member> members = current.members;
  std::size_t moved = 0;
  bool is_taken_over = false;
  for (raft::Member& member : members) {
    const auto logged = parse_line(member.id, member.address);
    if (!logged || logged_address(current, member.id) == 0 ||
        is_listed_as_logged(listed, current, member.id, matcher)) {
      continue;
    }
    ++moved;
    formats::ServerLine line = *find_line(listed, member.id);
    is_taken_over = is_taken_over || std::ranges::any_of(current.members, [&](const raft::Member& other) {
                      return logged_address(current, other.id) == peer_address_digest(line);
                    });
    line.observer = logged->observer;
    // Keep a client port that a reconfig has added. Clients that follow /zookeeper/config need it.
    if (!line.has_client) {
      line.has_client = logged->has_client;
      line.client_port = logged->client_port;
    }
    member.address = formats::canonical_value(line);
  }
  if (matcher.is_waiting() || (moved < members.size() && !is_taken_over)) {
    return std::nullopt;
  }
  return members;
}

void forget_unlisted_addresses(std::vector<Peer>& peers, ServerLines listed) {
  for (Peer& peer : peers) {
    if (find_line(listed, peer.id) == nullptr) {
      peer.host.clear();
      peer.port = 0;
    }
  }
}

}  // namespace quorate::node
