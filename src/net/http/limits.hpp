#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace quorate::net::http {

// What an HTTP service allows its clients. Beyond a limit it answers with an error status, if it can, and closes that
// connection.
struct Limits {
  std::size_t header_bytes_max = 16U << 10;  // The request line and all headers (431).
  std::size_t body_bytes_max = 4U << 20;     // Of a request (413).
  // For the TLS handshake and the first request together, and from the first to the last byte of later requests (408).
  std::int64_t request_ms = 10'000;
  std::int64_t idle_ms = 30'000;    // Between two requests, and for a client that takes no output.
  std::int64_t answer_ms = 60'000;  // For a handler to answer (503), or to produce the next piece of a stream.
  // Of all ports together, and beside `long_polls_max`. A new connection replaces the one that has been idle longest.
  std::size_t connections_max = 64;
  // Further connections, so that requests which wait for an event leave room for all others.
  std::size_t long_polls_max = 0;
  // Of the requests and responses in memory. Beyond it, only `connections_max` connections may hold a large one.
  std::size_t held_bytes_max = 256U << 20;
  // Requests of one client address; twice as many may come in a burst (429).
  std::int64_t requests_per_second = 200;

  // The same for long polls, and for new connections. Each has a budget of its own, because one event may bring back
  // all long polls at once, and they must not use up that of a probe from the same address.
  [[nodiscard]] std::int64_t long_polls_per_second() const {
    return std::max(requests_per_second, 2 * static_cast<std::int64_t>(long_polls_max));
  }
};

// Limits::long_polls_max for a process with this limit of open files. A low limit is left to clients and data files.
[[nodiscard]] constexpr std::size_t long_polls_for(std::size_t descriptors_max) {
  return descriptors_max < 2048 ? 0 : std::min<std::size_t>(descriptors_max / 8, 1000);
}

}  // namespace quorate::net::http
