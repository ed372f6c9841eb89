#include "server/peers/peer_security.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <sys/stat.h>
#include <utility>

#include "server/peers/peer_handshake.hpp"
#include "server/peers/peer_kerberos.hpp"
#include "server/process/logging.hpp"
#include "server/tls/reloading_context.hpp"

namespace quorate::server {

PeerSecurity::PeerSecurity(PeerSecurityConfig config) : config_(std::move(config)) {}
PeerSecurity::~PeerSecurity() = default;

Result<std::shared_ptr<const PeerSecurity>> PeerSecurity::open(PeerSecurityConfig config) {
  const std::shared_ptr<PeerSecurity> security(new PeerSecurity(std::move(config)));
  net::tls::Options options;
  for (const std::string& secret : security->config_.secrets) {
    options.pre_shared_keys.push_back(net::tls::derive_pre_shared_key(secret));
  }
  while (security->secret_contexts_.size() < options.pre_shared_keys.size()) {
    Result<net::tls::ContextPtr> context = net::tls::Context::create(options);
    if (!context) {
      return failure(context.error().code, "clusterSecretFile: " + context.error().message);
    }
    security->secret_contexts_.push_back(std::move(*context));
    std::ranges::rotate(options.pre_shared_keys, options.pre_shared_keys.begin() + 1);
  }
  if (security->config_.certificates) {
    auto certificates = ReloadingContext::open("quorum", *security->config_.certificates);
    if (!certificates) {
      return std::unexpected(std::move(certificates.error()));
    }
    security->certificates_ = std::move(*certificates);
  }
  if (const auto& sasl = security->config_.sasl; sasl && sasl->principals && sasl->users.kerberos) {
    security->kerberos_ = std::make_unique<PeerKerberos>(*sasl->principals, *sasl->users.kerberos);
  }
  return std::shared_ptr<const PeerSecurity>(security);
}

std::unique_ptr<host::Handshake> PeerSecurity::accept(net::tls::HandshakeLimit& limit,
                                                      const net::Address& source) const {
  return std::make_unique<PeerHandshake>(*this, limit, source);
}

std::unique_ptr<host::Handshake> PeerSecurity::connect(std::size_t way, std::string host,
                                                       const net::Address& address) const {
  return std::make_unique<PeerHandshake>(*this, way, std::move(host), address);
}

net::tls::ContextPtr PeerSecurity::inbound_context() const {
  if (certificates_) {
    return certificates_->current();
  }
  return secret_contexts_.empty() ? nullptr : secret_contexts_.front();
}

std::size_t PeerSecurity::outbound_ways() const {
  return secret_contexts_.empty() ? 1 : secret_contexts_.size() + (config_.allows_plaintext ? 1 : 0);
}

net::tls::ContextPtr PeerSecurity::outbound_context(std::size_t way) const {
  if (config_.connects_with_certificate) {
    return certificates_->current();
  }
  return way < secret_contexts_.size() ? secret_contexts_[way] : nullptr;
}

void log_peer_security(const PeerSecurity* security) {
  const PeerSecurityConfig none;
  const PeerSecurityConfig& config = security != nullptr ? security->config() : none;
  const bool requires_sasl = config.sasl && config.sasl->is_required_inbound;
  const char* const means = config.certificates ? "certificates" : "the cluster secret";
  if (!config.allows_plaintext) {
    log_info(fmt::format("connections between servers use TLS with {}{}", means, requires_sasl ? ", and SASL" : ""));
  } else if (config.certificates || !config.secrets.empty()) {
    log_warning(
        fmt::format("portUnification=true: the peer port accepts plaintext as well as TLS with {}; remove it once all "
                    "servers use TLS",
                    means));
  } else if (requires_sasl) {
    log_warning("connections between servers are authenticated with SASL, but not encrypted");
  } else {
    log_warning(
        "connections between servers are neither encrypted nor authenticated: set clusterSecretFile, or restrict "
        "access to the peer ports");
  }
  struct stat status{};
  if (!config.secret_file.empty() && ::stat(config.secret_file.c_str(), &status) == 0 &&
      (status.st_mode & S_IROTH) != 0) {
    log_warning(fmt::format("every user can read the cluster secret: run chmod o-r {}", config.secret_file));
  }
}

}  // namespace quorate::server
