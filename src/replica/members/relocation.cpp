#include "replica/members/relocation.hpp"

#include "wire/peer/peer_hello.hpp"
#include "wire/zookeeper/server_line.hpp"

namespace quorate::replica {

namespace {

std::uint64_t peer_address_digest(const wire::ServerLine& line) {
  const wire::ServerAddress& address = line.addresses.front();
  return wire::is_wildcard(address.host) ? 0 : wire::address_digest(address.host, address.quorum_port);
}

std::uint64_t line_digest(NodeId id, const std::string& value) {
  const auto line = parse_line(id, value);
  return line ? peer_address_digest(*line) : 0;
}

}  // namespace

std::uint64_t listed_address(ServerLines listed, NodeId id) {
  const wire::ServerLine* const line = find_line(listed, id);
  return line == nullptr ? 0 : peer_address_digest(*line);
}

std::uint64_t logged_address(const raft::Configuration& configuration, NodeId id) {
  const raft::Member* const member = raft::find_member(configuration, id);
  return member == nullptr ? 0 : line_digest(id, member->address);
}

bool is_relocated(ServerLines listed, const raft::Configuration& current, const raft::Configuration& initial,
                  NodeId self) {
  const std::uint64_t own_listed = listed_address(listed, self);
  const std::uint64_t own_logged = logged_address(current, self);
  if (own_listed != 0 && own_logged != 0) {
    return own_listed != own_logged;
  }
  bool one_differs = false;
  for (const raft::Member& member : current.members) {
    const std::uint64_t in_file = listed_address(listed, member.id);
    const std::uint64_t in_log = logged_address(current, member.id);
    if (in_file == 0 || in_log == 0) {
      continue;
    }
    if (in_file == in_log || in_file == logged_address(initial, member.id)) {
      return false;
    }
    one_differs = true;
  }
  return one_differs;
}

// A server that joins a restored cluster is logged at its real address, so it is not relocated, while the others'
// logged addresses are still those of the original.
bool may_be_at_logged_address(ServerLines listed, const raft::Configuration& current,
                              const raft::Configuration& initial, NodeId id, std::uint64_t announced) {
  const std::uint64_t logged = logged_address(current, id);
  const bool was_never_moved = logged == logged_address(initial, id);
  const bool is_where_listed = announced != 0 && announced == listed_address(listed, id);
  return logged != 0 && !was_never_moved && !is_where_listed;
}

void keep_former_address(raft::Member& joiner, const std::string& former, std::uint64_t announced) {
  if (announced != 0 && announced == line_digest(joiner.id, former) &&
      announced != line_digest(joiner.id, joiner.address)) {
    joiner.address = former;
  }
}

void forget_unlisted_addresses(std::vector<Peer>& peers, ServerLines listed) {
  for (Peer& peer : peers) {
    if (find_line(listed, peer.id) == nullptr) {
      peer.host.clear();
      peer.port = 0;
    }
  }
}

}  // namespace quorate::replica
