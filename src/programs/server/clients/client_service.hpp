#pragma once

// Owns everything that serves clients: the ports, the connection limits and the client loops. It assigns each new
// connection to a loop, where it stays until it closes. Main loop only.

#include <cstdint>
#include <memory>
#include <vector>

#include "programs/server/clients/client_door.hpp"
#include "programs/server/clients/client_loops.hpp"
#include "programs/server/clients/tls_acceptor.hpp"
#include "programs/server/config/config.hpp"
#include "support/net/listener.hpp"
#include "support/net/poller.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::server {

class ClientService {
 public:
  struct Ports {
    std::vector<net::Listener> plain;
    SecurePort secure;
  };
  // Attaches all client loops to `replica`. `now` refers to the time of the main loop's current iteration. `on_output`
  // is called on the main loop with each output of a client loop.
  ClientService(const Config& config, Ports ports, const ClientLimitsConfig& limits, replica::Replica& replica,
                net::Poller& poller, Inbox& inbox, const MonoTime& now, const ClientLoops::ToReplica& on_output);

  // Starts the threads and accepts connections from now on.
  void start();
  void stop_accepting();
  // Serves a connection as if the client port had accepted it. Returns false if a connection limit is reached.
  bool admit(NewClient&& client);

  // Handles a poller event for a client listener, or for a connection of the local loop.
  void on_ready(const net::Ready& ready);
  // Publishes the time of the last leader contact, which decides when the client loops disconnect their clients
  // and the cause to log then. While `is_evicting`, that time is not advanced, so the clients move to other
  // servers.
  void publish_contact(bool is_evicting, bool is_disk_full);

  // Moves the plaintext listeners to `port`, which the cluster configuration assigns to this server (protocol 12); 0
  // means that it assigns none. A failure is logged once for each port, and the next call tries again.
  void follow_port(std::uint16_t port);
  // Replaces the current listeners. Returns false if the new ones cannot be added to the poller.
  [[nodiscard]] bool replace_listeners(std::vector<net::Listener> plain, std::vector<net::Listener> secure);
  // Drops the queued replies and events of all client loops. Call it only before start().
  void discard_mail();

  [[nodiscard]] ClientLoops& loops() { return loops_; }
  [[nodiscard]] const ClientLoops& loops() const { return loops_; }
  [[nodiscard]] ClientLimits& limits() { return limits_; }
  [[nodiscard]] ClientDoor& door() { return door_; }
  [[nodiscard]] const ClientDoor& door() const { return door_; }
  // Null without TLS for clients, and after stop_accepting().
  [[nodiscard]] const TlsAcceptor* tls() const { return tls_.get(); }

 private:
  void on_accepted(NewClient&& client);
  void on_established(NewClient&& client);

  const Config& config_;
  replica::Replica& replica_;
  const MonoTime& now_;
  ClientLimits limits_;
  ClientLoops loops_;
  ClientDoor door_;
  std::unique_ptr<TlsAcceptor> tls_;

  MonoTime started_{};
  MonoTime leader_contact_{};           // The value that publish_contact() last published.
  std::uint16_t unavailable_port_ = 0;  // The last port that follow_port() could not open.
};

}  // namespace quorate::server
