#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "replicated_log/host/peers/peer_link.hpp"
#include "replicated_log/host/peers/transport.hpp"
#include "replicated_log/host/posix/link_security.hpp"
#include "support/net/listener.hpp"
#include "support/net/name_lookup.hpp"
#include "support/net/poller.hpp"
#include "support/net/tls/handshake_limit.hpp"

namespace quorate::host {

// The peer layer's Transport over TCP, TLS, DNS and the system's clocks. It registers its descriptors with the poller
// under the tags peer_listener, peer_link and peer_names. It must outlive its connections and handshakes.
class SocketTransport final : public Transport {
 public:
  // `listeners` may be empty. Without `security`, connections are plaintext.
  SocketTransport(net::Poller& poller, std::vector<net::Listener> listeners,
                  std::shared_ptr<const LinkSecurity> security = {}, net::NameLookup::Resolve resolve = net::resolve);

  // Converts a poller event with the tag peer_listener, peer_link or peer_names to a TransportEvent.
  [[nodiscard]] TransportEvent take_event(const net::Ready& ready);
  // Stops accepting. New connections wait in the backlog for the transport that gets the listeners next.
  [[nodiscard]] std::vector<net::Listener> take_listeners();

  [[nodiscard]] MonoTime now() const override;
  [[nodiscard]] WallTime wall_time() const override;
  [[nodiscard]] Result<std::unique_ptr<Connection>> connect(const net::Address& address) override;
  [[nodiscard]] Accepted accept(std::uint32_t listener) override;
  void pause_listeners(bool is_on) override;
  [[nodiscard]] std::unique_ptr<Lookup> look_up(const std::string& host, std::uint16_t port) override;
  [[nodiscard]] std::size_t handshake_ways() const override;
  [[nodiscard]] std::unique_ptr<Handshake> handshake_outbound(std::size_t way, const std::string& host,
                                                              const net::Address& address) override;

 private:
  [[nodiscard]] std::unique_ptr<Connection> wrap(net::Stream stream) const;

  net::Poller& poller_;
  std::vector<net::Listener> listeners_;
  std::shared_ptr<const LinkSecurity> security_;
  net::NameLookup::Resolve resolve_;
  std::shared_ptr<net::Waker> lookup_waker_ = std::make_shared<net::Waker>();
  net::tls::HandshakeLimit handshake_limit_{10};
};

// Returns the socket of a link whose connection came from a SocketTransport, for a handshake.
[[nodiscard]] net::Stream& socket_of(PeerLink& link);

// Makes all peer connections of this process lose their bytes while `*is_cut` is true, as in a network partition. It is
// for tests, and must be called before any transport exists.
void cut_peers_while(const std::atomic<bool>* is_cut);

}  // namespace quorate::host
