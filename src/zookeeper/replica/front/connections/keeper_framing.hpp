#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "support/base/bytes.hpp"
#include "support/base/ring.hpp"

namespace quorate::replica {

// Translates one connection between ClickHouse's dialects and ZooKeeper's framing, so that the front and the log see
// neither 64-bit xids (KE-102) nor trace contexts (KE-104).
//
// A 64-bit xid is cut to its low 31 bits, and the full xid is queued here. Replies are sent in request order, so each
// reply gets the oldest queued xid. The queue holds at most one xid per unanswered request. Pings, and the negative
// xids of events and auth packets, are not queued. A trace context is dropped as it arrives.
class KeeperFraming {
 public:
  // Whether a connection whose first bytes are `input` asks for one of these dialects. False until 8 bytes have
  // arrived.
  [[nodiscard]] static bool is_requested(ByteView input);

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
  // Returns false if `bytes` ends before the context does, or if it is malformed.
  bool skip_trace_context(ByteView& bytes, std::string& input);
  void break_off(std::string& input, std::int32_t length);
  [[nodiscard]] std::int64_t take_xid(std::int32_t narrow_xid);

  enum class Stage : std::uint8_t { handshake, requests, broken };
  Stage stage_ = Stage::handshake;
  std::int32_t version_ = 0;
  bool has_wide_xids_ = true;
  bool wants_compression_ = false;
  bool has_replied_ = false;
  std::string head_;             // The incomplete handshake, or the incomplete length and header of a request.
  std::size_t body_left_ = 0;    // Bytes of the current request that pass unchanged.
  int trace_lines_left_ = 0;     // The lines that are still to come of the context behind the current request.
  std::size_t trace_bytes_ = 0;  // How much of that context has arrived.
  Ring<std::int64_t> xids_;
};

}  // namespace quorate::replica
