#include "replicated_log/host/peers/peer_screen.hpp"

#include <algorithm>

namespace quorate::host {

PeerScreen::Trust PeerScreen::judge(const Link& link, NodeId id, const PeerTable::Process& process,
                                    formats::Lane lane) {
  if (link.trust == Trust::authenticated) {
    return Trust::authenticated;
  }
  const std::string source = link.address.host();
  const PeerTable::Neighbour* const neighbour = table_.find(id);
  std::vector<std::string> hosts = config_.hosts_of ? config_.hosts_of(id) : std::vector<std::string>();
  const bool is_dialed = neighbour != nullptr && !neighbour->peer.host.empty();
  if (!is_dialed && hosts.empty()) {
    // A server that nobody lists yet has to learn that a cluster exists, and bootstrap messages carry no data.
    const bool is_heard = lane == formats::Lane::founding || !config_.needs_guest || config_.needs_guest(id);
    return is_heard ? Trust::unknown_id : Trust::none;
  }
  if (is_dialed) {
    // The dialer keeps the addresses of this host fresh, so a peer that reconnects does not wait for a lookup.
    const std::optional<net::Address> literal = net::parse_address(neighbour->peer.host, 0);
    if ((literal && literal->host() == source) ||
        std::ranges::count(neighbour->addresses, source, &net::Address::host) > 0) {
      return Trust::listed_address;
    }
    // A server behind a proxy lists itself at a loopback address, and that line may reach the log. So a connection from
    // loopback is not matched against the other listed hosts, or any local process could pass for that server.
    std::erase_if(hosts,
                  [&](const std::string& host) { return host == neighbour->peer.host || link.address.is_loopback(); });
  }
  for (const std::string& host : hosts) {
    const auto addresses = names_.addresses_of(host, clock_.now);
    if (addresses && std::ranges::count(*addresses, source) > 0) {
      return Trust::listed_address;
    }
  }
  return is_dialed && answers_at_listed_address(*neighbour, process) ? Trust::listed_process : Trust::none;
}

bool PeerScreen::answers_at_listed_address(const PeerTable::Neighbour& neighbour,
                                           const PeerTable::Process& process) const {
  const auto leads_to_process = [&process](const Link* link) {
    return link != nullptr && link->stage == PeerTable::Stage::open && link->process() == process;
  };
  // Anybody can copy the identity in a hello. If the real process connects from its listed address, it is not behind
  // NAT, so a sender at another address is an impostor.
  const auto comes_directly = [&](const auto& each) {
    const Link& link = each.second;
    return link.peer == neighbour.peer.id && link.trust == Trust::listed_address && leads_to_process(&link);
  };
  if (std::ranges::any_of(table_.links(), comes_directly)) {
    return false;
  }
  // A refusal counts as an answer. Otherwise two servers behind NAT would each wait for the other to accept first.
  return std::ranges::any_of(neighbour.outbound, leads_to_process) ||
         (neighbour.answerer == process && neighbour.answers.is_recent(clock_.now));
}

}  // namespace quorate::host
