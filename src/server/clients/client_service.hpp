#pragma once

// Everything that the main loop has for serving clients: the ports, the limits on connections, a front of its own and
// the client loops. It decides which loop serves a new connection, and carries the fronts' writes to the replica.
//
// Front 0 belongs to the main loop and has clients only if there are no client loops. A connection stays with one front
// for its whole life. Only the main loop may call this class.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "net/listener.hpp"
#include "net/poller.hpp"
#include "replica/front/front.hpp"
#include "replica/replica.hpp"
#include "server/clients/client_door.hpp"
#include "server/clients/client_loops.hpp"
#include "server/clients/tls_acceptor.hpp"
#include "server/config/config.hpp"

namespace quorate::server {

class ClientService {
 public:
  struct Ports {
    std::vector<net::Listener> plain;
    SecurePort secure;
  };
  // Attaches all fronts to `replica`. `now` is the time of the main loop's current turn. `on_handover` is called on the
  // thread of a client loop, and must have the main loop call submit() with its arguments.
  ClientService(const Config& config, Ports ports, const ClientLimitsConfig& limits, replica::Replica& replica,
                net::Poller& poller, Inbox& inbox, const MonoTime& now,
                const std::function<void(std::uint32_t front, std::unique_ptr<Handover>)>& on_handover);

  // Starts the threads and accepts connections from now on.
  void start();
  void stop_accepting();
  // Serves a connection as if the client port had accepted it. False: a limit on connections refuses it.
  bool admit(NewClient&& client);

  // ---- The steps of a turn, in their order.

  // Takes the poller's report about a client listener or connection.
  void on_ready(const net::Ready& ready);
  // Gives the replica the session activity and the writes that a client loop has handed over.
  void submit(std::uint32_t front, const Handover& handover);
  // Reads and serves the requests of front 0, and gives the replica its session activity. True: requests are left.
  [[nodiscard]] bool read_requests();
  // Gives the replica the writes of front 0.
  void submit();
  void end_barrier(std::uint32_t front, std::uint64_t id, bool has_passed);
  void answer_history(std::uint32_t front, replica::ConnectionRef connection, replica::HistoryAnswer answer);
  // Whether front 0 has mail from the replica that it has not delivered yet.
  [[nodiscard]] bool has_mail() const { return !mail_.empty(); }
  // Whether front 0 has mail, or one of its read barriers has passed since the last call that found no mail.
  [[nodiscard]] bool take_news();
  // Lets front 0 deliver its mail and serve the requests that waited for it. True: work is left.
  bool serve() { return front_.serve(mail_, now_); }
  // Sends the replies of front 0, and closes the connections that it has given up.
  void send_replies();
  // Tells the fronts how long they may keep their clients, and what to log if they disconnect some. While
  // `is_evicting`, contact with the leader does not count, so the clients move to other servers.
  void publish_contact(bool is_evicting, bool is_disk_full);
  // Call it once a second.
  void tick();

  // Moves the plaintext listeners to `port`, which the cluster configuration assigns to this server (protocol 12); 0
  // means that it assigns none. A failure is logged once for each port, and the next call tries again.
  void follow_port(std::uint16_t port);
  // Listens on these from now on, in place of the present ones. False: they cannot be watched.
  [[nodiscard]] bool replace_listeners(std::vector<net::Listener> plain, std::vector<net::Listener> secure);
  // Drops the replies and events of all fronts. Only before start().
  void discard_mail();

  [[nodiscard]] replica::Front& front() { return front_; }
  [[nodiscard]] const replica::Front& front() const { return front_; }
  [[nodiscard]] ClientPort& port() { return port_; }
  [[nodiscard]] ClientLoops& loops() { return loops_; }
  [[nodiscard]] ClientLimits& limits() { return limits_; }
  [[nodiscard]] const ClientDoor& door() const { return door_; }
  // Null without TLS for clients, and after stop_accepting().
  [[nodiscard]] const TlsAcceptor* tls() const { return tls_.get(); }

 private:
  void on_accepted(NewClient&& client);
  void on_established(NewClient&& client);
  void assign(NewClient&& client);

  const Config& config_;
  replica::Replica& replica_;
  const MonoTime& now_;
  replica::Front front_;
  replica::Mailbox mail_;
  ClientLimits limits_;
  ClientPort port_;
  SaslVerifier sasl_;
  ClientLoops loops_;
  ClientDoor door_;
  std::unique_ptr<TlsAcceptor> tls_;

  MonoTime started_{};
  MonoTime leader_contact_{};           // As last published.
  bool has_passed_barrier_ = false;     // Front 0 has not served the reads behind it yet.
  std::uint16_t unavailable_port_ = 0;  // The last port that follow_port() could not open.
  std::vector<replica::Front::Touch> touches_;
};

}  // namespace quorate::server
