#pragma once

#include <cstddef>

namespace quorate::net {

// The result of one read or one send on a byte stream.
struct Transfer {
  std::size_t bytes = 0;
  bool blocked = false;    // The stream has nothing more to read, or no room to write.
  bool ended = false;      // The other side has finished (read) or is gone (send), or the connection has broken.
  bool broken = false;     // Sent data can no longer reach the other side, unlike after a half-close.
  bool timed_out = false;  // The connection has broken because sent data did not arrive in time.
};

}  // namespace quorate::net
