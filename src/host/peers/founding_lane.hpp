#pragma once

// What a server says to the others before it takes part in anything: the founding lanes alone, and a poller for them.
// Whoever starts uses one until it belongs to a cluster (founding_stage), or may come back to its own (rejoin_stage).

#include <vector>

#include "base/ids.hpp"
#include "host/common/peer_options.hpp"
#include "host/peers/peer_port.hpp"
#include "net/listener.hpp"
#include "net/poller.hpp"
#include "paxos/founding.hpp"
#include "storage/data_directory.hpp"

namespace quorate::host {

class FoundingLane {
 public:
  // `listeners`, of the peers' port, are given back by take_listeners().
  FoundingLane(const PeerOptions& options, const storage::Identity& identity, std::vector<net::Listener> listeners,
               const WaitHooks& hooks);

  // Waits for news, a tick at most; what came replaces `received`. False: a stop was asked for.
  bool wait(std::vector<PeerPort::FoundingReceived>& received);
  void send(const std::vector<paxos::FoundingEnvelope>& messages);
  [[nodiscard]] std::vector<net::Listener> take_listeners() { return port_.take_listeners(); }

 private:
  net::Poller poller_;
  WaitHooks hooks_;
  PeerPort port_;
  std::vector<net::Ready> ready_;
  std::vector<LinkEvent> events_;
};

}  // namespace quorate::host
