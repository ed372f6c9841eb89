#pragma once

// The handshake that precedes the greeting on a protected peer connection: first TLS and then SASL, each if it is
// configured (docs/internals/formats/peer.md).

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "replicated_log/host/posix/tls_handshake.hpp"
#include "support/base/result.hpp"
#include "support/net/address.hpp"
#include "support/net/tls/handshake_limit.hpp"

namespace quorate::server {

class PeerSasl;
class PeerSecurity;
struct PeerSaslConfig;

class PeerHandshake final : public host::TlsHandshake {
 public:
  // Accepts an inbound connection from `source`. `security` and `limit` must outlive the handshake.
  PeerHandshake(const PeerSecurity& security, net::tls::HandshakeLimit& limit, const net::Address& source);
  // Starts an outbound connection to `host`, which resolved to `address`. See PeerSecurity::outbound_ways() for `way`.
  PeerHandshake(const PeerSecurity& security, std::size_t way, std::string host, const net::Address& address);
  ~PeerHandshake() override;

  [[nodiscard]] bool is_computing() const override;
  [[nodiscard]] std::optional<host::HostProof> login() const override;

 private:
  [[nodiscard]] bool has_login() const override;
  [[nodiscard]] bool is_logging_in() const override { return sasl_ != nullptr; }
  Result<bool> advance_login(host::PeerLink& link) override;
  void begin_sasl(const PeerSaslConfig& config);
  Result<bool> take_sasl(host::PeerLink& link);

  const PeerSecurity& security_;
  std::unique_ptr<PeerSasl> sasl_;
};

}  // namespace quorate::server
