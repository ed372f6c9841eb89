#pragma once

// Moves bytes between the client sockets of one loop and its replica::Front, which interprets them. Each connection
// gets one read and one send per loop iteration.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "programs/server/clients/client_limits.hpp"
#include "programs/server/process/event_lines.hpp"
#include "support/base/ids.hpp"
#include "support/base/ring.hpp"
#include "support/net/poller.hpp"
#include "support/net/stream.hpp"
#include "zookeeper/replica/front/auth/identity.hpp"
#include "zookeeper/replica/front/front.hpp"

namespace quorate::server {

// Receives the reason why the server closes a connection, once all replies have been sent. It stays `none` if the
// connection ends in any other way.
using CloseReport = std::shared_ptr<std::atomic<replica::CloseReason>>;

// A connection that has been accepted, and counted by ClientLimits::enter().
struct NewClient {
  net::Stream stream;
  std::string host;
  std::uint16_t port = 0;
  std::optional<replica::VerifiedIdentity> identity = std::nullopt;  // From its TLS certificate.
  std::shared_ptr<const void> certificate = nullptr;                 // See CertificatesInUse::Token.
  // Only the HTTP gateway sets this. It limits its own connections, so maxClientCnxns does not count them.
  CloseReport close_report = nullptr;
  bool is_borrowed = false;  // See tree::borrowed_mark.
};

class ClientPort {
 public:
  ClientPort(ClientLimits& limits, net::Poller& poller, replica::Front& front);

  // See CloseLines::explain_with().
  void explain_with(const DisconnectCause& cause) { close_lines_.explain_with(cause); }
  void take(NewClient&& client, MonoTime now);
  // Handles a poller event for an open or lingering connection.
  void on_ready(const net::Ready& ready, MonoTime now);
  // Reads once from every connection that has input and may be read.
  void read(MonoTime now);
  // Carries out the Front's actions: sending, closing, and resuming reads.
  void obey(std::span<const replica::ConnectionAction> actions);
  // Enforces deadlines. Call it about once a second.
  void tick(MonoTime now);

  // True if input was left for the next loop iteration.
  [[nodiscard]] bool has_input() const { return !readable_.empty() || !hung_up_.empty(); }
  [[nodiscard]] std::size_t connections() const { return open_; }
  // The client's address, or empty if the connection is gone.
  [[nodiscard]] std::string_view host_of(replica::ConnectionRef connection) const;
  // The addresses and ports of the clients that use TLS.
  [[nodiscard]] std::set<std::pair<std::string_view, std::uint16_t>> encrypted_clients() const;

 private:
  // There is one for each of the Front's connection slots.
  struct Connection {
    net::Stream stream;
    std::uint32_t life = 0;
    std::string host;
    std::uint16_t port = 0;
    bool queued = false;        // In readable_ or hung_up_.
    bool parked = false;        // Input is waiting, but the Front accepts none for now.
    bool broken = false;        // Nothing can be sent to the client any more.
    bool hangup = false;        // The client has hung up. Reading continues until the end of the stream.
    bool is_ending = false;     // It has already waited in hung_up_.
    bool blocked = false;       // The send buffer is full, and the poller will report free space.
    std::uint64_t sent = 0;     // Bytes written to the socket.
    std::uint64_t arrived = 0;  // Bytes that the client had acknowledged at the last check.
    bool has_finished = false;  // The end of the input was read. Earlier requests are still answered.
    bool closing = false;       // Closes when everything is sent, or when the deadline is past.
    MonoTime close_deadline{};  // Postponed whenever bytes are sent, but never beyond close_end.
    MonoTime close_end{};
    replica::CloseReason close_reason = replica::CloseReason::none;
    CloseReport close_report = nullptr;
    std::shared_ptr<const void> certificate = nullptr;
  };
  // A connection that the Front is done with, but whose last bytes may still be in transit. It stays open until the
  // client closes too, because closing with unread input sends a reset, which can overtake the last reply.
  struct Lingering {
    net::Stream stream;
    MonoTime deadline{};
  };

  void enqueue(std::uint32_t slot);
  void read_one(std::uint32_t slot);
  void send(std::uint32_t slot);
  void finish(std::uint32_t slot);
  void end_if_through(std::uint32_t slot);
  void forget(std::uint32_t slot);
  void begin_close(std::uint32_t slot, const replica::Front::Action& action);
  void linger(std::uint32_t slot);
  void end_lingering(std::uint32_t position);
  void drain(std::uint32_t position);
  void unpark(std::uint32_t slot);
  void go_on_reading();
  void hear_readers();
  void end_deaf_ones();
  void end_lingering_ones();
  void give_memory_back();
  [[nodiscard]] static replica::ConnectionRef ref_of(std::uint32_t slot, const Connection& connection) {
    return {.slot = slot, .life = connection.life};
  }

  ClientLimits& limits_;
  net::Poller& poller_;
  replica::Front& front_;
  std::vector<Connection> connections_;
  std::vector<Lingering> lingering_;
  std::vector<std::uint32_t> free_lingering_;
  std::vector<std::uint32_t> readable_;
  Ring<std::uint32_t> hung_up_;
  std::vector<std::uint32_t> batch_;
  std::string block_;  // The read buffer. The Front copies the bytes that it keeps.
  std::size_t open_ = 0;
  std::size_t closing_ = 0;  // Connections that close when everything is sent.
  std::size_t parked_ = 0;   // Connections whose input is left in the socket.
  // These two are reset when memory is returned to the system.
  bool had_flood_ = false;          // A large amount of buffer memory was in use.
  std::size_t given_up_bytes_ = 0;  // Buffer memory that idle connections have released.
  CloseLines close_lines_;
  MonoTime now_{};
};

}  // namespace quorate::server
