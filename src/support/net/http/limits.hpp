#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace quorate::net::http {

// The limits that an HTTP service imposes on its clients. When one is exceeded, the service answers with the status
// given in parentheses, if it can, and closes that connection.
struct Limits {
  std::size_t header_bytes_max = 16U << 10;  // The request line and all headers (431).
  std::size_t body_bytes_max = 4U << 20;     // The body of a request (413).
  // The timeout for receiving a request (408). For the first request it includes the TLS handshake, and for later ones
  // it starts at their first byte.
  std::int64_t request_ms = 10'000;
  std::int64_t idle_ms = 30'000;    // The timeout between two requests, and for a client that reads no output.
  std::int64_t answer_ms = 60'000;  // The time a handler has to answer (503), or to produce the next piece of a stream.
  // The connection limit for all ports together, not counting `long_polls_max`. At the limit, a new connection replaces
  // the one that has been idle longest.
  std::size_t connections_max = 64;
  // Additional connections, so that long polls do not crowd out other requests.
  std::size_t long_polls_max = 0;
  // The memory for all requests and responses. Above it, only `connections_max` connections may hold a large message.
  std::size_t held_bytes_max = 256U << 20;
  // The rate of ordinary requests for each client address. A burst may be twice as large (429).
  std::int64_t requests_per_second = 200;

  // The rate for long polls, and also for new connections. Each has a separate budget, because one event may renew all
  // long polls at once, and that must not block a health probe from the same address.
  [[nodiscard]] std::int64_t long_polls_per_second() const {
    return std::max(requests_per_second, 2 * static_cast<std::int64_t>(long_polls_max));
  }
};

// Returns Limits::long_polls_max for a process with this limit of open files. With a low limit it is 0, which leaves
// the descriptors to clients and data files.
[[nodiscard]] constexpr std::size_t long_polls_for(std::size_t descriptors_max) {
  return descriptors_max < 2048 ? 0 : std::min<std::size_t>(descriptors_max / 8, 1000);
}

}  // namespace quorate::net::http
