#include "programs/server/peers/peer_security.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <sys/stat.h>
#include <utility>

#include "programs/server/peers/peer_handshake.hpp"
#include "programs/server/peers/peer_kerberos.hpp"
#include "programs/server/process/logging.hpp"
#include "programs/server/secrets/followed_file.hpp"
#include "programs/server/tls/reloading_context.hpp"

namespace quorate::server {

PeerSecurity::PeerSecurity(PeerSecurityConfig config) : config_(std::move(config)) {}
PeerSecurity::~PeerSecurity() = default;

Result<std::shared_ptr<const PeerSecurity>> PeerSecurity::open(PeerSecurityConfig config) {
  const std::shared_ptr<PeerSecurity> security(new PeerSecurity(std::move(config)));
  if (const Result<bool> used = security->use_secrets(security->config_.secrets); !used) {
    return failure(used.error().code, "clusterSecretFile: " + used.error().message);
  }
  if (!security->secrets_.empty() && !security->config_.secret_file.empty()) {
    security->secret_file_ = std::make_unique<FollowedFile>(
        "the cluster secret", security->config_.secret_file, [self = security.get()](const std::string& file) {
          const Result<std::vector<std::string>> secrets = parse_cluster_secrets(file);
          return secrets ? self->use_secrets(*secrets) : std::unexpected(secrets.error());
        });
  }
  if (security->config_.certificates) {
    auto certificates = ReloadingContext::open("quorum", *security->config_.certificates);
    if (!certificates) {
      return std::unexpected(std::move(certificates.error()));
    }
    security->certificates_ = std::move(*certificates);
  }
  if (security->config_.outbound_certificates) {
    auto certificates = ReloadingContext::open("outbound quorum", *security->config_.outbound_certificates);
    if (!certificates) {
      return std::unexpected(std::move(certificates.error()));
    }
    security->outbound_certificates_ = std::move(*certificates);
  }
  if (const auto& sasl = security->config_.sasl; sasl && sasl->principals && sasl->users.kerberos) {
    security->kerberos_ = std::make_unique<PeerKerberos>(*sasl->principals, *sasl->users.kerberos);
  }
  return std::shared_ptr<const PeerSecurity>(security);
}

Result<bool> PeerSecurity::use_secrets(const std::vector<std::string>& secrets) {
  if (secrets == secrets_) {
    return false;
  }
  net::tls::Options options;
  for (const std::string& secret : secrets) {
    options.pre_shared_keys.push_back(net::tls::derive_pre_shared_key(secret));
  }
  std::vector<net::tls::ContextPtr> contexts;
  while (contexts.size() < secrets.size()) {
    Result<net::tls::ContextPtr> context = net::tls::Context::create(options);
    if (!context) {
      return std::unexpected(context.error());
    }
    contexts.push_back(std::move(*context));
    std::ranges::rotate(options.pre_shared_keys, options.pre_shared_keys.begin() + 1);
  }
  secrets_ = secrets;
  const std::scoped_lock lock(mutex_);
  secret_contexts_.swap(contexts);
  return true;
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
  const std::scoped_lock lock(mutex_);
  return secret_contexts_.empty() ? nullptr : secret_contexts_.front();
}

std::size_t PeerSecurity::secret_count() const {
  const std::scoped_lock lock(mutex_);
  return secret_contexts_.size();
}

std::size_t PeerSecurity::outbound_ways() const {
  const std::scoped_lock lock(mutex_);
  return secret_contexts_.empty() ? 1 : secret_contexts_.size() + (config_.allows_plaintext ? 1 : 0);
}

net::tls::ContextPtr PeerSecurity::outbound_context(std::size_t way) const {
  if (config_.connects_with_certificate) {
    return (outbound_certificates_ ? outbound_certificates_ : certificates_)->current();
  }
  const std::scoped_lock lock(mutex_);
  if (way < secret_contexts_.size()) {
    return secret_contexts_[way];
  }
  // The dialer may remember a way from before a secret was removed, which must not turn into plaintext.
  return secret_contexts_.empty() || config_.allows_plaintext ? nullptr : secret_contexts_.front();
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
        "connections between servers are neither encrypted nor authenticated: servers are recognized by their "
        "addresses alone. Set clusterSecretFile, or restrict access to the peer ports");
  }
  struct stat status{};
  if (!config.secret_file.empty() && ::stat(config.secret_file.c_str(), &status) == 0 &&
      (status.st_mode & S_IROTH) != 0) {
    log_warning(fmt::format("every user can read the cluster secret: run chmod o-r {}", config.secret_file));
  }
}

}  // namespace quorate::server
