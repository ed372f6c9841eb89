#pragma once

// TlsHandshake protects a peer connection with TLS before its greeting (docs/internals/formats/peer.md). A subclass may
// authenticate the other side further.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "replicated_log/host/posix/socket_transport.hpp"
#include "support/net/tls/context.hpp"

namespace quorate::host {

struct TlsRules {
  net::tls::ContextPtr context;   // If null, this side connects in plaintext and accepts only plaintext.
  bool allows_plaintext = false;  // Inbound connections may be plaintext.
  bool has_certificates = false;  // If false, the other side must have the pre-shared key.
  bool verifies_host = false;     // On outbound connections, the certificate must match the host.
  bool is_key_public = false;     // Anybody can derive the pre-shared key, so having it proves nothing.
  // Static texts for error messages: the setting that requires TLS, and advice for a wrong cluster secret.
  std::string_view required_by;
  std::string_view secret_advice;
};

class TlsHandshake : public Handshake {
 public:
  // Handles an inbound connection from `source`. `limit` must outlive the handshake.
  TlsHandshake(TlsRules rules, net::tls::HandshakeLimit& limit, const net::Address& source);
  // Handles an outbound connection to `host`, which resolved to `address`.
  TlsHandshake(TlsRules rules, std::string host, const net::Address& address);

  Result<bool> advance(PeerLink& link, MonoTime now) final;
  [[nodiscard]] bool has_authenticated() const final { return has_tls_proof_ || is_logging_in(); }
  [[nodiscard]] bool is_waiting() const final { return ticket_.is_waiting; }
  [[nodiscard]] MonoTime next_attempt(MonoTime now) const final {
    return is_waiting() ? net::tls::HandshakeLimit::next_turn(now) : after_ms(now, 1);
  }

 protected:
  [[nodiscard]] bool is_inbound() const { return limit_ != nullptr; }
  // The host that an outbound connection goes to.
  [[nodiscard]] const std::string& dialed_host() const { return host_; }

 private:
  enum class Step : std::uint8_t { opening, tls, login, done };

  // Whether a login may follow TLS, and whether one has begun.
  [[nodiscard]] virtual bool has_login() const { return false; }
  [[nodiscard]] virtual bool is_logging_in() const { return false; }
  // Each step returns true when it is complete.
  virtual Result<bool> advance_login(PeerLink& /*link*/) { return true; }
  Result<bool> open_inbound(net::Stream& stream);
  Result<bool> open_outbound(net::Stream& stream);
  Result<bool> advance_tls(net::Stream& stream);
  Result<bool> within_limit(MonoTime now, const std::function<Result<bool>()>& step);

  TlsRules rules_;
  net::tls::HandshakeLimit* limit_ = nullptr;
  std::string host_;
  std::string address_;
  Step step_ = Step::opening;
  bool has_tls_proof_ = false;  // The other side has shown a secret key or a trusted certificate.
  net::tls::HandshakeLimit::Ticket ticket_;
};

}  // namespace quorate::host
