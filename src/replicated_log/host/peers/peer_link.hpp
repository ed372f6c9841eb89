#pragma once

// PeerLink buffers one connection with another server. Each side sends a greeting, and then frames
// (docs/internals/formats/peer.md). PeerTable records which server is at the other end.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "replicated_log/formats/peer/peer_frame.hpp"
#include "replicated_log/host/peers/transport.hpp"
#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::host {

class PeerLink {
 public:
  explicit PeerLink(std::unique_ptr<Connection> connection) : connection_(std::move(connection)) {}

  [[nodiscard]] const Connection& connection() const { return *connection_; }
  [[nodiscard]] Connection& connection() { return *connection_; }

  // Returns the bytes of the peer's greeting that have arrived so far. Empty after begin_frames().
  [[nodiscard]] ByteView greeting() const { return greeting_; }
  // Drops the first `bytes` of greeting(). They belonged to the authentication that precedes the greeting.
  void drop_greeting(std::size_t bytes) { greeting_.erase(0, bytes); }
  // Switches from the greeting to frames. `greeting_bytes` is the length of the other side's greeting.
  void begin_frames(std::size_t greeting_bytes, formats::Lane lane, std::uint64_t connection);

  // Reads a bounded amount, so that no peer holds up the loop.
  net::Transfer receive();
  // Returns the next complete frame, or nothing if more has to arrive. It fails if the frame is damaged.
  Result<std::optional<formats::Frame>> next_frame();
  [[nodiscard]] bool is_inside_frame() const { return reader_ && reader_->has_bytes(); }

  // Encoders append greetings and frames here, and flush() sends them.
  [[nodiscard]] std::string& outgoing() { return outgoing_; }
  [[nodiscard]] formats::FrameCounter& counter() { return counter_; }
  [[nodiscard]] std::size_t unsent_bytes() const { return outgoing_.size() - sent_; }
  net::Transfer flush();
  // The total bytes that were queued on this link, and how many of them have reached the other machine.
  [[nodiscard]] std::uint64_t queued_bytes() const { return left_bytes_ + unsent_bytes(); }
  [[nodiscard]] std::uint64_t arrived_bytes() const { return left_bytes_ - connection_->unacknowledged(); }

 private:
  std::unique_ptr<Connection> connection_;
  std::string greeting_;
  std::optional<formats::FrameReader> reader_;  // Set by begin_frames().
  formats::FrameCounter counter_;
  std::string outgoing_;
  std::size_t sent_ = 0;          // This much of `outgoing_` has been sent.
  std::uint64_t left_bytes_ = 0;  // This much has been sent since the link began.
};

}  // namespace quorate::host
