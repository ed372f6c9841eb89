#pragma once

// How this server's peer connections are protected: the TLS contexts and the SASL credentials, and which of them a
// connection uses in each direction. One object serves bootstrap, rejoining and the running server.

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "programs/server/config/peer_security_config.hpp"
#include "replicated_log/host/posix/link_security.hpp"
#include "support/base/result.hpp"
#include "support/net/tls/context.hpp"

namespace quorate::server {

class FollowedFile;
class PeerKerberos;
class ReloadingContext;

class PeerSecurity final : public host::LinkSecurity {
 public:
  // Fails if a key store or trust store cannot be used.
  static Result<std::shared_ptr<const PeerSecurity>> open(PeerSecurityConfig config);
  ~PeerSecurity() override;

  [[nodiscard]] std::unique_ptr<host::Handshake> accept(net::tls::HandshakeLimit& limit,
                                                        const net::Address& source) const override;
  [[nodiscard]] std::unique_ptr<host::Handshake> connect(std::size_t way, std::string host,
                                                         const net::Address& address) const override;
  [[nodiscard]] bool verifies_client_host() const override {
    return config_.certificates && config_.certificates->verifies_client_host;
  }

  [[nodiscard]] const PeerSecurityConfig& config() const { return config_; }
  // The number of cluster secrets that are accepted now.
  [[nodiscard]] std::size_t secret_count() const;
  // Returns null unless SASL uses Kerberos.
  [[nodiscard]] PeerKerberos* kerberos() const { return kerberos_.get(); }
  // Returns the TLS context for inbound connections, or null if TLS is not accepted.
  [[nodiscard]] net::tls::ContextPtr inbound_context() const;
  // There is at least one way to connect, and they are tried in order: each cluster secret, then plaintext if that is
  // allowed. With certificates there is no fallback.
  [[nodiscard]] std::size_t outbound_ways() const override;
  // Returns null if that way of connecting uses plaintext.
  [[nodiscard]] net::tls::ContextPtr outbound_context(std::size_t way) const;

 private:
  explicit PeerSecurity(PeerSecurityConfig config);
  // Returns whether they differ from those in use. Established connections are not affected.
  Result<bool> use_secrets(const std::vector<std::string>& secrets);

  PeerSecurityConfig config_;
  std::vector<std::string> secrets_;  // Those in use. `config_` has the ones of the start.
  mutable std::mutex mutex_;          // Guards `secret_contexts_`.
  // One per secret. Each offers its own secret, and accepts all of them.
  std::vector<net::tls::ContextPtr> secret_contexts_;
  std::unique_ptr<ReloadingContext> certificates_;
  std::unique_ptr<ReloadingContext> outbound_certificates_;  // Null if both directions use `certificates_`.
  std::unique_ptr<PeerKerberos> kerberos_;
  std::unique_ptr<FollowedFile> secret_file_;  // Declared last, because its thread uses the other members.
};

// Logs how the peer port is protected, with a warning for whatever is left open. `security` is null if there is none.
void log_peer_security(const PeerSecurity* security);

}  // namespace quorate::server
