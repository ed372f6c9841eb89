#pragma once

// How a connection between servers is protected before its greeting. The server supplies TLS and SASL.

#include <cstddef>
#include <memory>
#include <string>

#include "replicated_log/host/peers/transport.hpp"
#include "support/net/address.hpp"
#include "support/net/tls/handshake_limit.hpp"

namespace quorate::host {

class LinkSecurity {
 public:
  virtual ~LinkSecurity() = default;
  // Returns the handshake for an inbound connection from `source`. This object and `limit` must outlive the handshake.
  [[nodiscard]] virtual std::unique_ptr<Handshake> accept(net::tls::HandshakeLimit& limit,
                                                          const net::Address& source) const = 0;
  // Returns the handshake for a connection to `host`, which resolved to `address`. `way` is less than outbound_ways().
  [[nodiscard]] virtual std::unique_ptr<Handshake> connect(std::size_t way, std::string host,
                                                           const net::Address& address) const = 0;
  // Returns how many kinds of outbound handshake there are, at least one. The dialer tries them in order.
  [[nodiscard]] virtual std::size_t outbound_ways() const = 0;
  // Whether a connecting server's certificate must be valid for that server's host.
  [[nodiscard]] virtual bool verifies_client_host() const = 0;
};

}  // namespace quorate::host
