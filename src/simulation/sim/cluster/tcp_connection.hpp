#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "replicated_log/formats/peer/peer_hello.hpp"
#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/host/peers/transport.hpp"
#include "simulation/sim/cluster/surroundings.hpp"
#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::sim {

// A copy of a message, which is passed along with the encoded bytes so that its arrival or loss can be traced. It is
// used only while tracing is on.
struct TracedMessage {
  std::uint32_t id = 0;
  formats::PeerMessage message;
};

// Both ends of one TCP connection, as the two kernels see it. It delivers bytes in order, retransmits across a cut,
// gives up after a timeout, and resets a sender whose other end is gone. It goes on while a process is paused.
class TcpConnection : public std::enable_shared_from_this<TcpConnection> {
 public:
  enum Side : std::uint8_t { dialer, acceptor };
  // Reports an event to the process. The callback must not call back into the connection.
  using Notify = std::function<void(const host::TransportEvent&)>;

  TcpConnection(const Surroundings& around, NodeId machine);
  void dial(const net::Address& address);

  // ---- The socket calls of a process. See host::Connection.
  void attach(Side side, std::uint32_t number, std::int64_t give_up_ms, Notify notify);
  [[nodiscard]] const Result<void>& connect_outcome() const { return outcome_; }
  net::Transfer read(Side side, std::span<char> into);
  // If the bytes are accepted, the traced `messages` are moved into the connection with them.
  net::Transfer send(Side side, ByteView bytes, std::vector<TracedMessage>& messages);
  [[nodiscard]] std::uint64_t unacknowledged(Side side) const { return ends_[side].unacknowledged; }
  void close(Side side);

  // ---- What the checkers see.
  [[nodiscard]] static Side opposite(Side side) { return side == dialer ? acceptor : dialer; }
  [[nodiscard]] NodeId machine(Side side) const { return ends_[side].machine; }
  // These return the two handshake messages as they were sent, before any corruption.
  [[nodiscard]] const std::optional<formats::Hello>& hello() const { return hello_; }
  [[nodiscard]] const std::optional<formats::HelloAnswer>& answer() const { return answer_; }
  // Returns whether both ends are open and all bytes were intact.
  [[nodiscard]] bool is_healthy() const;
  [[nodiscard]] bool is_blocked(Side side) const { return ends_[side].is_blocked; }

 private:
  struct Segment {
    std::string bytes;  // An empty segment marks the end of the stream.
    MonoTime arrival{};
    bool is_large = false;  // The segment is on the bulk lane, and holds more than a greeting or a ping.
    bool resets = false;
    std::vector<TracedMessage> messages = {};
  };
  struct End {
    NodeId machine{};
    unsigned epoch = 0;
    std::uint32_t number = 0;
    Notify notify;  // The process's event callback. Empty before attach() and after close().
    bool is_closed = false;
    bool is_broken = false;
    bool has_timed_out = false;
    // Receiving.
    std::string inbox;
    std::vector<TracedMessage> arrived;
    bool has_ended = false;
    // Sending.
    std::deque<Segment> outgoing;
    std::uint64_t unacknowledged = 0;
    bool is_blocked = false;
    std::int64_t give_up_us = 60'000'000;
    std::optional<MonoTime> stuck_since;  // Since when the oldest outgoing segment has been undeliverable.
  };

  void arrive(const net::Address& address);
  void finish_connect(Result<void> outcome, std::int64_t after_us);
  void enqueue(Side side, Segment segment);
  void schedule(Side side);
  void pump(Side side);
  [[nodiscard]] bool transmit(Side side);
  void retransmit(Side side);
  void reset(Side side, std::string_view reason);
  void drop(Side from, std::vector<TracedMessage>& messages, std::string_view reason);
  void tell(Side side, bool is_output = false) const;
  void garble(Side side, Segment& segment, bool is_greeting);
  void note_greeting(Side side, ByteView bytes);
  [[nodiscard]] bool is_forgotten(Side side) const;

  Surroundings around_;
  std::array<End, 2> ends_;
  Result<void> outcome_;
  bool is_established_ = false;
  bool is_garbled_ = false;
  std::optional<formats::Hello> hello_;
  std::optional<formats::HelloAnswer> answer_;
};

}  // namespace quorate::sim
