#pragma once

#include <vector>

#include "replicated_log/host/common/peer_options.hpp"
#include "replicated_log/host/peers/bootstrap_port.hpp"
#include "replicated_log/host/posix/socket_transport.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "support/base/ids.hpp"
#include "support/net/listener.hpp"
#include "support/net/poller.hpp"

namespace quorate::host {

// A BootstrapPort on real sockets, with an event loop of its own.
class FoundingLane {
 public:
  // `listeners` are the peer port's listening sockets. Call take_listeners() to get them back.
  FoundingLane(const PeerOptions& options, const storage::Identity& identity, std::vector<net::Listener> listeners,
               const WaitHooks& hooks);

  // Waits briefly for messages, which replace `received`. Returns false if the server has been asked to stop.
  bool wait(std::vector<PeerPort::FoundingReceived>& received);
  void send(const std::vector<paxos::FoundingEnvelope>& messages) { port_.send(messages); }
  [[nodiscard]] NodeId incompatible_server() const { return port_.incompatible_server(); }
  [[nodiscard]] std::vector<net::Listener> take_listeners() { return transport_.take_listeners(); }

 private:
  net::Poller poller_;
  WaitHooks hooks_;
  SocketTransport transport_;
  BootstrapPort port_;
  std::vector<net::Ready> ready_;
};

}  // namespace quorate::host
