#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>

#include "support/net/http/message.hpp"
#include "support/net/tls/context.hpp"

namespace quorate::net::http {

// Decides which of the rates in Limits applies to a request.
enum class Traffic : std::uint8_t {
  ordinary,
  long_poll,  // The handler may hold it until an event occurs.
  data,       // Neither the request nor its connection counts towards a rate.
};

// How the connections of one listening port are served.
struct Port {
  Handler handler;
  std::function<tls::ContextPtr()> tls_context = {};  // Called for each connection. If unset, the port has no TLS.
  bool also_plaintext = false;  // A TLS port also accepts plaintext, which is detected from the first byte.
  std::function<Traffic(const Request&)> classify = {};  // If it is unset, all requests are ordinary.
  // Returns the values of WWW-Authenticate, which every response with status 401 needs (RFC 9110, section 15.5.2). They
  // must outlive the service.
  std::function<std::span<const std::string_view>(const Request&)> challenges = {};
};

}  // namespace quorate::net::http
