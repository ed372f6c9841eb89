#pragma once

// How a connection between servers is protected before its greeting. The server supplies TLS and SASL.

#include <cstddef>
#include <memory>
#include <string>

#include "host/peers/transport.hpp"
#include "net/address.hpp"
#include "net/tls/handshake_limit.hpp"

namespace quorate::host {

class LinkSecurity {
 public:
  virtual ~LinkSecurity() = default;
  // For a connection that arrived from `source`. This object and `limit` outlive the handshake.
  [[nodiscard]] virtual std::unique_ptr<Handshake> accept(net::tls::HandshakeLimit& limit,
                                                          const net::Address& source) const = 0;
  // For a connection to `host`, which was found at `address`. `way` is less than outbound_ways().
  [[nodiscard]] virtual std::unique_ptr<Handshake> connect(std::size_t way, std::string host,
                                                           const net::Address& address) const = 0;
  // There is at least one way to connect, and they are tried in order.
  [[nodiscard]] virtual std::size_t outbound_ways() const = 0;
  // Whether the certificate of a server that connects must name its host.
  [[nodiscard]] virtual bool verifies_client_host() const = 0;
};

}  // namespace quorate::host
