#pragma once

#include <functional>

#include "net/http/message.hpp"
#include "net/tls/context.hpp"

namespace quorate::net::http {

// How the connections of one listening port are served.
struct Port {
  Handler handler;
  std::function<tls::ContextPtr()> tls_context = {};  // Called for each connection. If unset, the port has no TLS.
  bool also_plaintext = false;  // A TLS port also accepts plaintext, which is detected from the first byte.
  // Returns whether the handler may hold this request until an event occurs. If unset, no request is a long poll.
  std::function<bool(const Request&)> is_long_poll = {};
};

}  // namespace quorate::net::http
