#pragma once

// What comes before the greeting on a protected peer connection: TLS, then SASL, each if it is configured
// (docs/internals/formats/peer.md). Until it is done, nothing that the other side sends is taken for a greeting.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "net/address.hpp"
#include "server/peers/handshake_limit.hpp"
#include "server/peers/peer_link.hpp"

namespace quorate::server {

class PeerSasl;
class PeerSecurity;

class PeerHandshake {
 public:
  // For a connection that arrived from `source`. `security` and `limit` outlive the handshake.
  PeerHandshake(const PeerSecurity& security, HandshakeLimit& limit, const net::Address& source);
  // For a connection to `host`, which was found at `address`. `way`: see PeerSecurity::outbound_ways().
  PeerHandshake(const PeerSecurity& security, std::size_t way, std::string host, const net::Address& address);
  ~PeerHandshake();
  PeerHandshake(const PeerHandshake&) = delete;
  PeerHandshake& operator=(const PeerHandshake&) = delete;

  // Call it when the socket may be ready for input or output. True: done, and link.greeting() may already hold the
  // beginning of the greeting. After an error the link must be closed. Errors contain nothing that the other side sent.
  Result<bool> advance(PeerLink& link, MonoTime now);

 private:
  enum class Step : std::uint8_t { opening, tls, sasl, done };

  [[nodiscard]] bool is_inbound() const { return limit_ != nullptr; }
  // Each step returns true when it is complete.
  Result<bool> open_inbound(net::Stream& stream, MonoTime now);
  Result<bool> open_outbound(net::Stream& stream);
  Result<bool> advance_tls(net::Stream& stream);
  Result<bool> advance_sasl(PeerLink& link, MonoTime now);
  Result<bool> take_sasl(PeerLink& link, MonoTime now);
  Result<void> charge(MonoTime now);

  const PeerSecurity& security_;
  HandshakeLimit* limit_ = nullptr;
  std::size_t way_ = 0;
  std::string host_;
  std::string address_;
  Step step_ = Step::opening;
  bool is_charged_ = false;
  std::unique_ptr<PeerSasl> sasl_;
};

}  // namespace quorate::server
