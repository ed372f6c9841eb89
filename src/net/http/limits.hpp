#pragma once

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
  // Of all ports together. A new connection replaces the one that has been idle longest.
  std::size_t connections_max = 64;
  // Requests and new connections of one client address; twice as many may come in a burst (429).
  std::int64_t requests_per_second = 200;
};

}  // namespace quorate::net::http
