#pragma once

// Splits the bytes from a server into frames. A frame that arrives in one piece is not copied. If a frame exceeds the
// limit, only its header is kept, so that a huge reply fails one call and not the connection (T-17).

#include <cstddef>
#include <optional>
#include <string>

#include "support/base/bytes.hpp"

namespace quorate::client {

class FrameSplitter {
 public:
  struct Frame {
    ByteView bytes{};        // The frame without its length prefix. Valid until the next call of next().
    std::size_t length = 0;  // The value of the length prefix. If it exceeds bytes.size(), the frame was too large.
  };

  explicit FrameSplitter(std::size_t frame_bytes_max) : frame_bytes_max_(frame_bytes_max) {}

  // Consumes bytes from the front of `input` and returns the next frame. Returns nullopt if the input runs out before a
  // frame is complete.
  std::optional<Frame> next(ByteView& input);
  // Discards any partial frame. Call it for each new connection.
  void restart();

 private:
  [[nodiscard]] std::size_t bytes_wanted(ByteView start) const;
  Frame finish(ByteView bytes);

  std::size_t frame_bytes_max_;
  std::string partial_;
  bool partial_was_returned_ = false;
  std::size_t to_skip_ = 0;
};

}  // namespace quorate::client
