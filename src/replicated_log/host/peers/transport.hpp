#pragma once

// All that the peer layer needs from its surroundings: clocks, byte streams, name lookups and handshakes. Nothing here
// blocks. The server and the library use SocketTransport, and tests can supply connections in memory.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "support/net/address.hpp"
#include "support/net/transfer.hpp"

namespace quorate::host {

class PeerLink;

// Something that the transport has noticed. The event loop passes it to PeerPort::on_event().
struct TransportEvent {
  enum class Kind : std::uint8_t {
    listener,  // A connection is waiting at the listener with this number.
    lookup,    // At least one name lookup has finished.
    link,      // The connection with this number is ready.
  };
  Kind kind = Kind::link;
  std::uint32_t number = 0;
  bool input = false;   // There is something to read, or the stream has ended.
  bool output = false;  // There is room to write, or the attempt to connect has ended.
  bool hangup = false;  // The other side has closed the connection.
};

// A reliable byte stream to another server. Destroying it closes the connection.
class Connection {
 public:
  virtual ~Connection() = default;

  // Starts to report events under `number`. The connection breaks if sent data stays unacknowledged for `give_up_ms`.
  // It fails if the transport cannot watch another connection.
  virtual Result<void> attach(std::uint32_t number, std::int64_t give_up_ms, bool watches_output) = 0;
  // Turns events for a writable connection on or off. Events for input are always on.
  virtual void watch_output(bool is_on) = 0;
  // Returns how an attempt to connect has ended. ErrorCode::refused proves that nothing listens at that address.
  [[nodiscard]] virtual Result<void> connect_outcome() const = 0;

  virtual net::Transfer read(std::span<char> into) = 0;
  virtual net::Transfer send(ByteView bytes) = 0;
  // Returns how many of the bytes that send() has taken have not reached the other machine yet.
  [[nodiscard]] virtual std::uint64_t unacknowledged() const = 0;

  [[nodiscard]] virtual bool is_encrypted() const { return false; }
  // Returns why the encryption has failed, or nothing.
  [[nodiscard]] virtual std::string encryption_failure() const { return {}; }
  // Returns whether the peer has presented a certificate that the caller must check with is_certified_for().
  [[nodiscard]] virtual bool must_verify_host() const { return false; }
  [[nodiscard]] virtual bool is_certified_for(const std::string& /*host*/) const { return false; }
};

// Something that a peer has proved, and that is valid only for certain hosts.
struct HostProof {
  std::string name;  // For messages, such as "its principal NAME".
  std::function<bool(const std::string& host)> is_valid_for;
};

// Encrypts and authenticates a connection. The peer's hello is read only after this handshake has completed.
class Handshake {
 public:
  virtual ~Handshake() = default;
  // Call this when the connection may be ready. It returns true when the handshake is done, and link.greeting() may
  // then hold the beginning of the hello. After an error the link must be closed. Error messages include text
  // from the peer only if it is short and printable.
  virtual Result<bool> advance(PeerLink& link, MonoTime now) = 0;
  // Returns whether a rate limit has postponed the last advance(). If so, call advance() again at next_attempt().
  [[nodiscard]] virtual bool is_waiting() const = 0;
  // Returns whether another thread is computing the next message. If so, call advance() again at next_attempt().
  [[nodiscard]] virtual bool is_computing() const { return false; }
  [[nodiscard]] virtual MonoTime next_attempt(MonoTime now) const = 0;
  // After an inbound handshake, returns whether the peer has shown a secret, a trusted certificate or a login.
  [[nodiscard]] virtual bool has_authenticated() const = 0;
  // After an inbound handshake, returns the peer's login if the caller must check it against the peer's host.
  [[nodiscard]] virtual std::optional<HostProof> login() const { return std::nullopt; }
};

// A name lookup in progress. Destroying it discards the answer.
class Lookup {
 public:
  using Addresses = Result<std::vector<net::Address>>;

  virtual ~Lookup() = default;
  // Returns null until the lookup has finished.
  [[nodiscard]] virtual const Addresses* answer() const = 0;
};

class Transport {
 public:
  struct Accepted {
    std::unique_ptr<Connection> connection = {};  // Null if no connection was accepted.
    net::Address source = {};
    std::unique_ptr<Handshake> handshake = {};  // What precedes the hello. Null if the connection is plaintext.
    bool was_refused = false;   // A connection was closed at once, because the process has no descriptor left.
    bool is_exhausted = false;  // The system is out of memory, so the connection stays in the backlog.
  };

  virtual ~Transport() = default;

  [[nodiscard]] virtual MonoTime now() const = 0;
  [[nodiscard]] virtual WallTime wall_time() const = 0;

  // Starts to connect. An output event follows when that has succeeded or failed.
  [[nodiscard]] virtual Result<std::unique_ptr<Connection>> connect(const net::Address& address) = 0;
  // Accepts at most one connection at the listener with this number.
  [[nodiscard]] virtual Accepted accept(std::uint32_t listener) = 0;
  // While this is on, connections that are already waiting at a listener are not reported again.
  virtual void pause_listeners(bool is_on) = 0;
  [[nodiscard]] virtual std::unique_ptr<Lookup> look_up(const std::string& host, std::uint16_t port) = 0;

  // Returns how many kinds of outbound handshake there are, for example one for each cluster secret. The dialer tries
  // them in order. If there are none, connections are plaintext, and the function below is not called.
  [[nodiscard]] virtual std::size_t handshake_ways() const { return 0; }
  [[nodiscard]] virtual std::unique_ptr<Handshake> handshake_outbound(std::size_t /*way*/, const std::string& /*host*/,
                                                                      const net::Address& /*address*/) {
    return {};
  }
};

}  // namespace quorate::host
