#include "programs/server/peers/peer_handshake.hpp"

#include <utility>

#include "programs/server/peers/peer_kerberos.hpp"
#include "programs/server/peers/peer_sasl.hpp"
#include "programs/server/peers/peer_security.hpp"

namespace quorate::server {

namespace {

host::TlsRules tls_rules(const PeerSecurityConfig& config, net::tls::ContextPtr context) {
  return {.context = std::move(context),
          .allows_plaintext = config.allows_plaintext,
          .has_certificates = static_cast<bool>(config.certificates),
          .verifies_host = config.certificates && config.certificates->verifies_server_host,
          .required_by = config.certificates ? "sslQuorum" : "clusterSecretFile",
          .secret_advice = "both servers need the same secret in clusterSecretFile"};
}

}  // namespace

PeerHandshake::PeerHandshake(const PeerSecurity& security, net::tls::HandshakeLimit& limit, const net::Address& source)
    : TlsHandshake(tls_rules(security.config(), security.inbound_context()), limit, source), security_(security) {}

PeerHandshake::PeerHandshake(const PeerSecurity& security, std::size_t way, std::string host,
                             const net::Address& address)
    : TlsHandshake(tls_rules(security.config(), security.outbound_context(way)), std::move(host), address),
      security_(security) {}

PeerHandshake::~PeerHandshake() = default;

bool PeerHandshake::has_login() const {
  return static_cast<bool>(security_.config().sasl);
}

bool PeerHandshake::is_computing() const {
  return sasl_ != nullptr && sasl_->is_computing();
}

std::optional<host::HostProof> PeerHandshake::login() const {
  if (!is_inbound() || sasl_ == nullptr || security_.kerberos() == nullptr) {
    return std::nullopt;
  }
  return security_.kerberos()->proof_of(sasl_->principal());
}

void PeerHandshake::begin_sasl(const PeerSaslConfig& config) {
  const PeerSasl::Role role = is_inbound() ? PeerSasl::Role::accepting : PeerSasl::Role::connecting;
  if (PeerKerberos* const kerberos = security_.kerberos()) {
    sasl_ = std::make_unique<PeerSasl>(is_inbound() ? kerberos->accept() : kerberos->connect(dialed_host()), role);
  } else {
    sasl_ = std::make_unique<PeerSasl>(config, role);
  }
}

Result<bool> PeerHandshake::advance_login(host::PeerLink& link) {
  const PeerSaslConfig& config = *security_.config().sasl;
  if (!is_inbound() && !config.is_used_outbound) {
    return true;
  }
  if (!is_inbound() && sasl_ == nullptr) {
    begin_sasl(config);
  }
  constexpr int reads_max = 128;  // The most reads in one call. The longest message takes 65.
  for (int reads = 0; reads < reads_max; ++reads) {
    // Nothing is read while it is this side's turn, so that the peer cannot fill the buffer meanwhile.
    const net::Transfer got = is_computing() ? net::Transfer{} : link.receive();
    Result<bool> is_done = take_sasl(link);
    (void)link.flush();  // The next read detects a broken connection.
    if (!is_done || *is_done) {
      return is_done;
    }
    if (got.ended) {
      const std::string why = link.connection().encryption_failure();
      return failure(
          ErrorCode::refused,
          why.empty()
              ? "the connection was closed during SASL authentication; check quorum.auth.enableSasl on both servers"
              : "the TLS handshake failed: " + why);
    }
    if (is_computing() || (got.bytes == 0 && got.blocked)) {
      return false;
    }
  }
  return failure(ErrorCode::refused, "its SASL messages come in too many fragments");
}

Result<bool> PeerHandshake::take_sasl(host::PeerLink& link) {
  if (sasl_ == nullptr) {
    if (link.greeting().size() < PeerSasl::mark.size() && PeerSasl::mark.starts_with(link.greeting())) {
      return false;
    }
    const PeerSaslConfig& config = *security_.config().sasl;
    if (!link.greeting().starts_with(PeerSasl::mark)) {
      return config.is_required_inbound
                 ? failure(ErrorCode::refused, "it does not use SASL, which quorum.auth.serverRequireSasl requires")
                 : Result<bool>(true);
    }
    begin_sasl(config);
  }
  ByteView input = link.greeting();
  Result<bool> is_done = sasl_->take(input, link.outgoing());
  link.drop_greeting(link.greeting().size() - input.size());
  return is_done;
}

}  // namespace quorate::server
