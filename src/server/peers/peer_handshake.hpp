#pragma once

// What comes before the greeting on a protected peer connection: TLS, then SASL, each if it is configured
// (docs/internals/formats/peer.md).

#include <cstddef>
#include <memory>
#include <string>

#include "base/result.hpp"
#include "host/posix/tls_handshake.hpp"
#include "net/address.hpp"
#include "net/tls/handshake_limit.hpp"

namespace quorate::server {

class PeerSasl;
class PeerSecurity;

class PeerHandshake final : public host::TlsHandshake {
 public:
  // For a connection that arrived from `source`. `security` and `limit` outlive the handshake.
  PeerHandshake(const PeerSecurity& security, net::tls::HandshakeLimit& limit, const net::Address& source);
  // For a connection to `host`, which was found at `address`. `way`: see PeerSecurity::outbound_ways().
  PeerHandshake(const PeerSecurity& security, std::size_t way, std::string host, const net::Address& address);
  ~PeerHandshake() override;
  PeerHandshake(const PeerHandshake&) = delete;
  PeerHandshake& operator=(const PeerHandshake&) = delete;

 private:
  [[nodiscard]] bool has_login() const override;
  [[nodiscard]] bool is_logging_in() const override { return sasl_ != nullptr; }
  Result<bool> advance_login(host::PeerLink& link) override;
  Result<bool> take_sasl(host::PeerLink& link);

  const PeerSecurity& security_;
  std::unique_ptr<PeerSasl> sasl_;
};

}  // namespace quorate::server
