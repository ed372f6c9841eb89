#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/bytes.hpp"
#include "base/ring.hpp"

namespace quorate::replica {

// Translates one connection between ClickHouse's dialect with 64-bit xids (KE-102) and ZooKeeper's framing, so that the
// front and the log see only 32-bit xids. Each request's xid is cut to its low 31 bits, and the full xid is queued
// here. Replies are sent in request order, so each reply gets the oldest queued xid. The queue holds at most one xid
// per unanswered request. Pings, and the negative xids of events and auth packets, are not queued.
class WideXids {
 public:
  // Whether a connection whose first bytes are `input` asks for this dialect. False until 8 bytes have arrived.
  [[nodiscard]] static bool is_requested(ByteView input);
  // Whether `handshake`, a frame without its length, asks for the dialect with tracing contexts (KE-103).
  [[nodiscard]] static bool asks_for_tracing(ByteView handshake);

  // Translates the next bytes from the client, starting with its handshake, and appends them to `input`. They may end
  // in the middle of a frame. An impossible length becomes a frame that the front rejects, and all later bytes are
  // dropped.
  void narrow(ByteView bytes, std::string& input);
  // Translates the complete frames from `begin` to the end of `output` in place. The connection's first frame is the
  // connect reply.
  void widen(std::string& output, std::size_t begin);

  // Whether the client asked for compression. Valid once the handshake has been translated.
  [[nodiscard]] bool wants_compression() const { return wants_compression_; }

 private:
  // Moves data from `bytes` to `head_` until `head_` is `size` bytes long. Returns false if `bytes` runs out first.
  bool gather(ByteView& bytes, std::size_t size);
  void translate_handshake(std::string& input);
  void translate_header(std::string& input);
  [[nodiscard]] std::int64_t take_xid(std::int32_t narrow_xid);

  enum class Stage : std::uint8_t { handshake, requests, broken };
  Stage stage_ = Stage::handshake;
  bool wants_compression_ = false;
  bool has_replied_ = false;
  std::string head_;           // The incomplete handshake, or the incomplete length and header of a request.
  std::size_t body_left_ = 0;  // Bytes of the current request that pass unchanged.
  Ring<std::int64_t> xids_;
};

}  // namespace quorate::replica
