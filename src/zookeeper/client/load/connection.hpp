#pragma once

// One client connection as a pure state machine. It does the handshake (protocol 1.4), numbers the requests, matches
// replies in order (protocol 2.4, rule 1), pings (protocol 8.2) and rejects anything that a correct server cannot send.
// It has no socket or clock, so the same code runs in the simulator, in tests and over TCP.
//
// The owner passes incoming bytes to receive(), calls next() until it returns false, and then sends output().

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/limits.hpp"
#include "support/base/result.hpp"
#include "support/base/ring.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::client {

struct Settings {
  // The requested session timeout. The server may grant another (protocol 1.5, step 6).
  std::int32_t timeout_ms = 30'000;
  SessionId session{};  // The session to resume with `password`, or 0 for a new session.
  std::string password;
  Zxid last_zxid_seen{};
  std::size_t frame_bytes_max = limits::frame_bytes_ceiling;  // The largest frame accepted from the server.
  std::vector<std::string> auth_bodies{};  // The bodies of the auth packets to send before any request.
};

struct SessionOpened {
  SessionId session{};
  std::int32_t timeout_ms = 0;
  ByteView password;
};
struct Reply {
  std::int32_t xid = 0;
  Zxid zxid{};
  std::int32_t error = 0;  // 0, or an error code from protocol 13.
  ByteView body;           // The bytes after the reply header.
  std::uint64_t tag = 0;   // The tag that was passed to submit().
};
struct WatchEvent {
  Zxid zxid{};
  std::int32_t type = 0;   // A tree::EventType value.
  std::int32_t state = 0;  // ZooKeeper's KeeperState, in which 3 means connected.
  std::string_view path;
};
using Incoming = std::variant<std::monostate, SessionOpened, Reply, WatchEvent>;

// The size of the length prefix and the header that precede a request's body in a frame.
inline constexpr std::size_t frame_prefix_bytes = 12;

// Builds a request frame that can be submitted repeatedly. submit_frame() fills in the xid.
[[nodiscard]] std::string make_frame(wire::Opcode opcode, ByteView body);

class Connection {
 public:
  explicit Connection(const Settings& settings);

  // Puts a request into the output and returns its xid. The session must be open and not closing.
  std::int32_t submit(wire::Opcode opcode, ByteView body, std::uint64_t tag);
  // Like submit(), for a frame from make_frame(). This is the cheapest way to send many similar requests.
  std::int32_t submit_frame(ByteView frame, std::uint64_t tag);
  // Submits closeSession (protocol 3.22). The server sends an ordinary reply and then closes the connection.
  std::int32_t submit_close(std::uint64_t tag);

  // Accepts bytes from the server. The caller must then call next() until it returns false. Until then, `bytes` must
  // stay valid and receive() must not be called again.
  void receive(ByteView bytes);
  // Stores the next incoming message in `into`. Returns false if there is none or the connection has failed. Views in
  // the message stay valid until a call returns false.
  bool next(Incoming& into);

  // The bytes that wait to be sent. sent() removes bytes from the front.
  [[nodiscard]] ByteView output() const { return ByteView(output_).substr(output_sent_); }
  void sent(std::size_t bytes);

  // Call at least ten times per session timeout. Sends a ping after a third of the timeout without a request, and fails
  // the connection if the server is silent for two thirds.
  void tick(MonoTime now);

  [[nodiscard]] bool is_open() const { return stage_ == Stage::open; }
  [[nodiscard]] SessionId session() const { return session_; }
  [[nodiscard]] Zxid last_zxid() const { return last_zxid_; }
  [[nodiscard]] std::size_t requests_pending() const { return pending_.size(); }
  // The error that ended the connection, such as a protocol violation or a silent server. It is never cleared.
  [[nodiscard]] const std::optional<Error>& failure() const { return failure_; }

 private:
  enum class Stage : std::uint8_t { handshake, open, closing, failed };
  struct Pending {
    std::int32_t xid = 0;
    std::uint64_t tag = 0;
  };

  std::int32_t take_xid();
  bool take_frame(ByteView frame, Incoming& into);
  bool take_handshake(ByteView frame, Incoming& into);
  bool take_reply(const Reply& header, Incoming& into);
  bool take_event(const Reply& header, Incoming& into);
  bool fail_with(ErrorCode code, std::string message);
  void keep_rest();

  Stage stage_ = Stage::handshake;
  std::size_t frame_bytes_max_;
  std::vector<std::string> auth_bodies_;
  std::int32_t timeout_ms_ = 0;
  SessionId session_{};
  Zxid last_zxid_{};
  std::int32_t next_xid_ = 1;
  Ring<Pending> pending_;
  std::size_t pings_pending_ = 0;
  std::optional<Error> failure_;

  std::string output_;
  std::size_t output_sent_ = 0;
  std::string kept_;  // The start of a frame whose end has not arrived.
  ByteView input_;    // The bytes being parsed. It views kept_, or the caller's buffer if there was no partial frame.
  std::size_t input_taken_ = 0;

  bool sent_since_tick_ = true;
  bool heard_since_tick_ = true;
  MonoTime last_sent_{};
  MonoTime last_heard_{};
};

}  // namespace quorate::client
