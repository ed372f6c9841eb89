#pragma once

// Cuts the bytes from a server into frames. Whole frames are not copied. Of a frame above the limit only the header is
// kept and the rest is skipped, so that one huge reply fails one call and not the connection (T-17).

#include <cstddef>
#include <optional>
#include <string>

#include "base/bytes.hpp"

namespace quorate::client {

class FrameSplitter {
 public:
  struct Frame {
    ByteView bytes{};        // Without the length. Valid until the next call of next().
    std::size_t length = 0;  // As announced. If it exceeds bytes.size(), the frame was too large.
  };

  explicit FrameSplitter(std::size_t frame_bytes_max) : frame_bytes_max_(frame_bytes_max) {}

  // Takes bytes from the front of `input`. nullopt: all were taken, and more are needed.
  std::optional<Frame> next(ByteView& input);
  // For a new connection.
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
