#pragma once

#include <functional>

#include "net/http/message.hpp"
#include "net/tls/context.hpp"

namespace quorate::net::http {

// How the connections of one listening port are served.
struct Port {
  Handler handler;
  std::function<tls::ContextPtr()> tls_context = {};  // Is asked for each connection. Empty: no TLS.
  bool also_plaintext = false;                        // With TLS: the first byte decides.
  // Whether the handler may keep this request until an event. Empty: it keeps none.
  std::function<bool(const Request&)> is_long_poll = {};
};

}  // namespace quorate::net::http
