#pragma once

#include "replicated_log/host/peers/host_cache.hpp"
#include "replicated_log/host/peers/peer_table.hpp"

namespace quorate::host {

// Decides whether an inbound connection comes from the machine that is listed for the id in its hello (S-309). An
// outbound connection needs no such decision, because it went to a listed address.
//
// The source address settles the common case at once. Behind NAT or a proxy it does not, so the sender is compared with
// the process that answers this server's own connections to the listed address.
class PeerScreen {
 public:
  using Link = PeerTable::Link;
  using Trust = PeerTable::Trust;

  PeerScreen(const PeerPortConfig& config, const PeerClock& clock, Transport& transport, PeerTable& table)
      : config_(config), clock_(clock), table_(table), names_(transport) {}

  // Returns the reason to trust `link`, on which `process` has greeted as the server `id`. It does not wait for name
  // lookups, so Trust::none may change at the sender's next attempt.
  [[nodiscard]] Trust judge(const Link& link, NodeId id, const PeerTable::Process& process, formats::Lane lane);

 private:
  [[nodiscard]] bool answers_at_listed_address(const PeerTable::Neighbour& neighbour,
                                               const PeerTable::Process& process) const;

  const PeerPortConfig& config_;
  const PeerClock& clock_;
  PeerTable& table_;
  HostCache names_;
};

}  // namespace quorate::host
